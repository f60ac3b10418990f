"""Digests of parts of the IR that stay the same when another part of the model is edited."""

from collections.abc import Callable, Container, Mapping, Sequence
from functools import cached_property
from typing import Any, NamedTuple

from quorate.compiler import ir
from quorate.compiler.ir_walk import once_per_object
from quorate.host.digest import digest
from quorate.host.question import QuestionDescriber, question_digest
from quorate.language.types import Type

SITE_FIELDS = ("site", "overflow")
VARIABLE_FIELDS = {ir.Variable: "index", ir.Target: "variable", ir.ActionIR: "receives"}


class CodeDigest(NamedTuple):
    """A `digest` of some IR that ignores the numbers of its `sites`, which are listed in order of appearance."""

    digest: str
    sites: tuple[int, ...]


class _Describer(QuestionDescriber):
    """A describer that numbers sites in their order of appearance, and omits docstrings."""

    def __init__(self) -> None:
        super().__init__()
        self.sites: dict[int, int] = {}

    def digest(self, part: object) -> str:
        """Raises UndescribableError."""
        return digest(self.describe(part))

    def _describe_site(self, site: int) -> object:
        return self.sites.setdefault(site, len(self.sites))

    def _describe_object(self, value: Any) -> str:
        if isinstance(value, Type):
            return _type_description(value)
        if type(value).__module__ != ir.__name__:
            return super()._describe_object(value)
        return f"{type(value).__name__}{self.describe(list(self._fields(value).values()))}"

    def _fields(self, node: Any) -> dict[str, object]:
        fields = dict(vars(node))
        fields.pop("doc", None)
        fields.pop("is_multiset", None)
        fields.pop("defers_guards", None)
        return fields | mapped_sites(node, self._describe_site)


class StableDigester(_Describer):
    """A describer that identifies a site by its kind, and a variable by its name and types, instead of by number.

    `declared` has the declared types, which distinguish a FIFO network from a map. The nodes whose `id` is in `marked`
    differ from equal nodes.
    """

    def __init__(self, system: ir.System, declared: Mapping[str, Type], marked: Container[int] = ()) -> None:
        super().__init__()
        self._system = system
        self._declared = declared
        self._marked = marked

    @cached_property
    def variables(self) -> list[str]:
        """The text that stands for each variable. A caller may assign its own."""
        return [self.digest((name, kind, self._declared[name])) for name, kind in self._system.variables]

    def _describe_site(self, site: int) -> object:
        return _site_kind(self._system.sites[site])

    def _fields(self, node: Any) -> dict[str, object]:
        fields = super()._fields(node)
        if (name := VARIABLE_FIELDS.get(type(node))) is not None and (index := getattr(node, name)) is not None:
            fields[name] = self.variables[index]
        return fields | {"is_marked": id(node) in self._marked}


def system_digest(system: ir.System) -> CodeDigest:
    """Return the digest of a system's variables and code. Each action and property is described only once, however
    many systems contain it. Raises UndescribableError."""
    groups: list[Sequence[ir.ActionIR | ir.PropertyIR]] = [system.actions, system.properties, system.constraints]
    groups += [prop.conditions for prop in system.temporal]
    parts = [[part_digest(node) for node in group] for group in groups]
    sites = [site for group in parts for part in group for site in part.sites]
    positions = {site: position for position, site in enumerate(dict.fromkeys(sites))}
    question = (
        _Describer().describe(system.variables),
        [[part.digest for part in group] for group in parts],
        [(prop.name, prop.kind) for prop in system.temporal],
        " ".join(f"{positions[site]} {_site_kind(system.sites[site])}" for site in sites),
    )
    return CodeDigest(question_digest(question), tuple(positions))


def mapped_sites(node: Any, transform: Callable[[int], object]) -> dict[str, Any]:
    """Return the fields of an IR node that contain site numbers, with `transform` applied to those numbers."""

    def mapped(site: int) -> object:
        return site if site == ir.NO_SITE else transform(site)

    if type(node) is ir.Target:
        return {"path": tuple(step if isinstance(step, str) else (step[0], mapped(step[1])) for step in node.path)}
    fields = vars(node)
    return {name: mapped(fields[name]) for name in SITE_FIELDS if fields.get(name) is not None}


@once_per_object
def part_digest(node: ir.ActionIR | ir.PropertyIR) -> CodeDigest:
    """Return the digest of an action or property, which is valid among systems with the same variables."""
    describer = _Describer()
    return CodeDigest(describer.digest(node), tuple(describer.sites))


def _site_kind(site: ir.Site) -> str:
    return f"{site.kind} {site.is_written} {site.is_by_author} {site.in_history} {site.is_late} {site.is_capacity}"


@once_per_object
def _type_description(kind: Type) -> str:
    return QuestionDescriber().describe(kind)
