"""The registry of subcommands, whose modules are imported on demand."""

from dataclasses import dataclass
from types import ModuleType
from typing import Any

from quorate.extension_table import load_hook
from quorate_reports import extension_table


@dataclass(frozen=True)
class Subcommand:
    """A subcommand's one-line summary, the module that defines its `run`, and the name of its options class."""

    summary: str
    module: str
    options_class: str

    def load(self) -> tuple[ModuleType, type[Any]]:
        module = load_hook(f"quorate_reports.{self.module}")
        return module, getattr(module, self.options_class)


COMMAND_GROUPS = {
    "Basics": {
        "new": Subcommand("write a starter model, or copy a protocol", "commands.new.command", "NewOptions"),
        "check": Subcommand("check every reachable state", "commands.check.command", "CheckOptions"),
        "show": Subcommand("show a counterexample or a state graph", "commands.show.command", "ShowOptions"),
        "test": Subcommand("run a suite of checks against its baseline", "commands.suite.command", "TestOptions"),
        "prove": Subcommand("prove invariants by induction", "commands.prove.command", "ProveOptions"),
    },
    "Analyze": {
        "explore": Subcommand("step through a model in a browser", "commands.explore.command", "ExploreOptions"),
        "simulate": Subcommand("random simulation of large models", "commands.simulate.command", "SimulateOptions"),
        "diff": Subcommand("compare the behavior of two models", "commands.diff.command", "DiffOptions"),
        "mutate": Subcommand("mutation testing of the properties", "commands.mutation.command", "MutateOptions"),
    },
    "Help": {
        "examples": Subcommand("list the protocols that ship with Quorate", "cli.examples", "ExamplesOptions"),
        "completion": Subcommand("print a shell completion script", "cli.completion", "CompletionOptions"),
        "help": Subcommand("command help, or `help language` for the language guide", "cli.help", "HelpOptions"),
    },
    "Extensions": {name: Subcommand(*fields) for name, fields in extension_table.COMMANDS.items()},
}
"""The commands under each help heading: the model checker first, in the order in which users typically need them."""

COMMANDS = {name: command for commands in COMMAND_GROUPS.values() for name, command in commands.items()}
