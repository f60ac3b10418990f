"""The kinds of check that a suite can list, each with its expected result. `runner` executes them."""

import fnmatch
from collections.abc import Iterable, Mapping
from dataclasses import KW_ONLY, dataclass, field, replace
from pathlib import Path
from typing import ClassVar, Self

from quorate.analyses.suite.config_schema import PASSING_VERDICTS
from quorate.analyses.suite.notes import SuiteNotes
from quorate.data.results import Strategy
from quorate.data.trace import Source
from quorate.execution.trace_files.stored_paths import find_stored_path
from quorate.host import shell
from quorate.host.files import portable_path
from quorate.language.derived.waivers import without_rules
from quorate.language.loading.fault_budgets import FaultBudgets, load_with_faults
from quorate.language.loading.finder import split_spec
from quorate.language.loading.parameter_sweeps import parse_parameters, split_unbounded_params
from quorate.language.model import Model
from quorate.language.params import Constant


@dataclass(frozen=True)
class CheckOrigin:
    """The place where a check is declared, and the settings that its file gives to all its checks."""

    suite: Path = Path()
    """The outermost suite file, which owns the baseline."""
    folder: Path = Path()
    """The base for model paths."""
    highlight: tuple[str, ...] = ()
    """The properties that get their own row in the summary: all, if it is empty."""
    notes: SuiteNotes = field(default_factory=SuiteNotes)
    has_baseline: bool = False
    older_versions: tuple[int, ...] = field(default=(), compare=False)
    """The earlier kinds of fingerprints that the check must compute too, because a record of it has them."""


@dataclass(frozen=True)
class SuiteCheck:
    """One check of a suite. A `verdict` of None accepts any passing verdict."""

    subcommand: ClassVar[str] = "check"

    model: str
    _: KW_ONLY
    title: str = ""
    """The value of the key `name`."""
    swept: tuple[str, ...] = ()
    """The parameters in which the check differs from the other points of its sweep."""
    parameters: Mapping[str, str] = field(default_factory=dict)
    faults: FaultBudgets | None = None
    limits: Mapping[str, float] = field(default_factory=dict)
    verdict: str | None = None
    is_big: bool = False
    origin: CheckOrigin = CheckOrigin()
    name_suffix: str = ""
    """The text that distinguishes this check from an otherwise identical one."""
    is_known_violation: bool = False
    """True if a correct model is expected to be violated. `mark_known_violations` sets it."""
    waived: tuple[str, ...] = ()
    """The rules of the model that the check omits."""

    @property
    def name(self) -> str:
        """The key of the check in baselines and JSON. It is unique in a suite, and the same on every platform."""
        return (
            self._describe(shell.join_command([portable_path(self.model), *self._options()], "posix"))
            + self.name_suffix
        )

    @property
    def label(self) -> str:
        """The text by which reports refer to the check."""
        if not self.title:
            return self.name
        values = ", ".join(f"{name}={self.parameters[name]}" for name in self.swept)
        return f"{self.title} ({values})" if values else self.title

    def matches(self, pattern: str) -> bool:
        """Return True if `--only` selects the check with this pattern."""
        names = filter(None, (self.name, self.title, self.label))
        return any(name == pattern or fnmatch.fnmatchcase(name, pattern) for name in names)

    @property
    def command(self) -> str:
        """The shell command that reproduces the check."""
        if self.waived:
            # Only a suite can omit a rule.
            return shell.join_command(["quorate", "test", portable_path(self.origin.suite), "--only", self.label])
        return (
            shell.join_command(["quorate", self.subcommand, self._relative_spec(), *self._options()])
            + self.limit_options
        )

    @property
    def spec(self) -> str:
        """The model spec, with its path resolved against the suite's folder."""
        return resolve_spec(self.origin.folder, self.model)

    @property
    def is_broken_variant(self) -> bool:
        return self.verdict == "violated" and not self.is_known_violation

    @property
    def expects_to_hold(self) -> bool:
        """True for a search, a proof or a simulation that must pass."""
        return False

    @property
    def assignments(self) -> tuple[str, ...]:
        """The parameters as values of `-p` options."""
        return tuple(f"{name}={value}" for name, value in self.parameters.items())

    @property
    def limit_options(self) -> str:
        return "".join(f" --{name.replace('_', '-')} {value:.15g}" for name, value in sorted(self.limits.items()))

    @property
    def model_options(self) -> list[str]:
        """The command-line options that select the model's instance."""
        faults = ["--faults", str(self.faults)] if self.faults else []
        return [*faults, *(part for name, value in self.parameters.items() for part in ("-p", f"{name}={value}"))]

    def expand_parameters(self, model: type[Model]) -> tuple[tuple[str, ...], tuple[Mapping[str, Constant], ...]]:
        """Return the parameters that a proof sets to `any`, and all value combinations of the others."""
        return (), parse_parameters(model, self.assignments).points

    def with_parameter_names(self, names: Mapping[str, str]) -> Self:
        return replace(self, parameters={names.get(name, name): value for name, value in self.parameters.items()})

    def without(self, rules: Iterable[str]) -> Self:
        return replace(self, waived=(*self.waived, *rules))

    def load_class(self) -> type[Model]:
        """Load the model with its faults, and without the waived rules."""
        return without_rules(load_with_faults(self.spec, self.faults), self.waived)

    def load_instance(self) -> Model:
        """Load the model with its faults and parameters. Raises LoadError, ParameterError or UsageError."""
        model = self.load_class()
        _, points = self.expand_parameters(model)
        return model(**points[0])

    def _options(self) -> list[str]:
        return self.model_options

    def _describe(self, arguments: str) -> str:
        return arguments

    def _relative_spec(self) -> str:
        """Return the model spec, with its path relative to the working directory where possible."""
        file, name = split_spec(self.spec)
        if Path(file).is_relative_to(Path.cwd()):
            file = str(Path(file).relative_to(Path.cwd()))
        return portable_path(f"{file}:{name}" if name else file)


@dataclass(frozen=True, kw_only=True)
class PropertyCheck(SuiteCheck):
    """A check of a model's `properties` (all, if it is empty). `violates` names the one that must fail."""

    properties: tuple[str, ...] = ()
    violates: str | None = None

    @property
    def expects_to_hold(self) -> bool:
        return self.verdict in PASSING_VERDICTS

    def _options(self) -> list[str]:
        return [*self.model_options, *(part for name in self.properties for part in ("--only", name))]


@dataclass(frozen=True, kw_only=True)
class SearchCheck(PropertyCheck):
    """An exhaustive search, with the options of `quorate check`."""

    deadlock: bool = False
    reduce: bool = False
    strategy: Strategy = "exact"
    expected_counts: Mapping[str, int] = field(default_factory=dict)

    def _options(self) -> list[str]:
        flags = {"--deadlock": self.deadlock, "--reduce": self.reduce}
        strategy = [] if self.strategy == "exact" else ["--strategy", self.strategy]
        return [*super()._options(), *(flag for flag, is_set in flags.items() if is_set), *strategy]


@dataclass(frozen=True, kw_only=True)
class ProofCheck(PropertyCheck):
    """A proof by induction, with the defaults of `quorate prove`."""

    subcommand: ClassVar[str] = "prove"

    fixed_defaults: tuple[str, ...] = ()
    """Further `-p` values that hold the proof at the model's defaults. They are not part of the name."""
    searched: tuple[str, ...] = field(default=(), compare=False)
    """The properties that a search of the same run must show at the proof's own instance."""

    @property
    def command(self) -> str:
        fixed = "".join(f" -p {shell.quote(assignment)}" for assignment in self.fixed_defaults)
        return super().command + fixed + ("" if self.infers_lemmas else " --k 1")

    @property
    def assignments(self) -> tuple[str, ...]:
        return (*super().assignments, *self.fixed_defaults)

    def with_parameter_names(self, names: Mapping[str, str]) -> Self:
        assignments = (assignment.partition("=") for assignment in self.fixed_defaults)
        fixed = tuple(f"{names.get(name, name)}={value}" for name, _, value in assignments)
        return replace(super().with_parameter_names(names), fixed_defaults=fixed)

    @property
    def infers_lemmas(self) -> bool:
        """False for a proof that is expected to be inconclusive, which claims that the declared lemmas are too weak."""
        return self.verdict != "inconclusive"

    def expand_parameters(self, model: type[Model]) -> tuple[tuple[str, ...], tuple[Mapping[str, Constant], ...]]:
        unbounded, fixed = split_unbounded_params(model, self.assignments)
        return unbounded, parse_parameters(model, fixed).points

    def _describe(self, arguments: str) -> str:
        return f"prove {arguments}"


@dataclass(frozen=True, kw_only=True)
class SimulationCheck(PropertyCheck):
    """A number of seeded random `walks`, each of at most `depth` steps."""

    subcommand: ClassVar[str] = "simulate"

    walks: int
    depth: int
    seed: int
    deadlock: bool = False

    def _options(self) -> list[str]:
        flags = ["--deadlock"] if self.deadlock else []
        return [
            *super()._options(),
            *flags,
            "--walks",
            str(self.walks),
            "--depth",
            str(self.depth),
            "--seed",
            str(self.seed),
        ]

    def _describe(self, arguments: str) -> str:
        return f"simulate {arguments}"


@dataclass(frozen=True, kw_only=True)
class ScenarioCheck(SuiteCheck):
    """A `sequence` of steps, whose `verdict` must be "allowed" or "forbidden"."""

    sequence: str

    @property
    def command(self) -> str:
        return f"{super().command} --along {shell.quote(self.sequence)}"

    def _describe(self, arguments: str) -> str:
        return f"{self.verdict} in {arguments}: {self.sequence}"


@dataclass(frozen=True, kw_only=True)
class ReplayCheck(SuiteCheck):
    """The replay of the saved trace in the file `model`. It may load only the models in `allowed_files`."""

    subcommand: ClassVar[str] = "show"

    allowed_files: frozenset[Path] = frozenset()
    new_names: Mapping[str, str] = field(default_factory=dict, compare=False)
    """The declarations that have been renamed since the trace was saved."""


def resolve_spec(folder: Path, model: str) -> str:
    """Resolve the file or package path in a model spec against `folder`. Other specs are returned unchanged."""
    target, name = split_spec(model)
    path = folder / target
    if "/" in portable_path(target) and (path / "__init__.py").is_file():
        path /= "__init__.py"
    elif not target.endswith(".py"):
        return model
    return f"{path}:{name}" if name else str(path)


def resolve_trace_spec(folder: Path, source: Source) -> str:
    """Return the spec of a saved trace's model, for the suite in `folder`."""
    if file := find_stored_path(source.place, [folder.absolute()]):
        source = Source(str(file), source.name)
    return resolve_spec(folder, str(source))


def model_file(spec: str) -> Path:
    return Path(split_spec(spec)[0]).resolve()
