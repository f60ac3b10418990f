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
        "mend": Subcommand("automatic repair of a failing model", "extensions.repair.command", "MendOptions"),
        "mutate": Subcommand("mutation testing of the properties", "commands.mutation.command", "MutateOptions"),
        "chance": Subcommand("probabilistic model checking", "extensions.probabilistic.command", "ChanceOptions"),
        "check-log": Subcommand("trace validation of a log", "extensions.logs.command", "CheckLogOptions"),
        "receipt": Subcommand("one-page assurance report", "extensions.receipt.command", "ReceiptOptions"),
    },
    "Agents": {
        "agent": Subcommand("set up a coding agent to use Quorate", "extensions.agents.install", "AgentOptions"),
        "mcp": Subcommand("serve Quorate's tools over MCP", "extensions.agents.mcp_command", "McpOptions"),
    },
    "Help": {
        "examples": Subcommand("list the protocols that ship with Quorate", "cli.examples", "ExamplesOptions"),
        "completion": Subcommand("print a shell completion script", "cli.completion", "CompletionOptions"),
        "help": Subcommand("command help, or `help language` for the language guide", "cli.help", "HelpOptions"),
    },
}
"""The commands under each help heading, in the order in which users typically need them."""

COMMANDS = {name: command for commands in COMMAND_GROUPS.values() for name, command in commands.items()}
