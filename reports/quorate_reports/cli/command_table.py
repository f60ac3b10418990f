"""The registry of subcommands, whose modules are imported on demand."""

from __future__ import annotations

import importlib
from dataclasses import dataclass
from types import ModuleType
from typing import Any


@dataclass(frozen=True)
class Subcommand:
    """A subcommand's one-line summary, the module that defines its `run`, and the name of its options class."""

    summary: str
    module: str
    options_class: str

    def load(self) -> tuple[ModuleType, type[Any]]:
        module = importlib.import_module(f"quorate_reports.{self.module}")
        return module, getattr(module, self.options_class)


COMMAND_GROUPS = {
    "Find": {
        "new": Subcommand("write a starter model, or copy a protocol", "commands.new.command", "NewOptions"),
        "check": Subcommand("search for a way to break a model", "commands.check.command", "CheckOptions"),
        "simulate": Subcommand(
            "take random walks where a model is too large", "commands.simulate.command", "SimulateOptions"
        ),
        "mend": Subcommand("the smallest changes that keep every promise", "commands.repair.command", "MendOptions"),
        "examples": Subcommand("the protocols that come with Quorate", "cli.examples", "ExamplesOptions"),
    },
    "Show": {
        "show": Subcommand("draw the last failure, or the states of a model", "commands.show.command", "ShowOptions"),
        "explore": Subcommand("walk through a model in the browser", "commands.explore.command", "ExploreOptions"),
    },
    "Prove": {
        "prove": Subcommand("prove its properties for any number of steps", "commands.prove.command", "ProveOptions"),
        "chance": Subcommand(
            "how likely something is, and how long it takes", "commands.probabilistic.command", "ChanceOptions"
        ),
    },
    "Hold": {
        "test": Subcommand("run a project's or a protocol's checks", "commands.suite.command", "TestOptions"),
        "check-log": Subcommand(
            "compare a program's log with a model", "commands.conformance.command", "CheckLogOptions"
        ),
        "diff": Subcommand("what an edit changes in behaviour", "commands.diff.command", "DiffOptions"),
        "mutate": Subcommand("would the properties notice a mistake?", "commands.mutation.command", "MutateOptions"),
        "receipt": Subcommand("what is known of a design, on one page", "commands.receipt.command", "ReceiptOptions"),
    },
    "Agents": {
        "agent": Subcommand("teach a coding agent to use Quorate", "agents.install", "AgentOptions"),
        "mcp": Subcommand("serve Quorate's tools to a coding agent", "agents.mcp_command", "McpOptions"),
    },
    "Help": {
        "completion": Subcommand("let Tab complete commands and models", "cli.completion", "CompletionOptions"),
        "help": Subcommand("a command's options; `help language`: how to write a model", "cli.help", "HelpOptions"),
    },
}
"""The commands under each help heading, in the order in which users typically need them."""

COMMANDS = {name: command for commands in COMMAND_GROUPS.values() for name, command in commands.items()}
