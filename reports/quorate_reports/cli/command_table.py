"""The commands of `quorate`: which there are, and where each is."""

from __future__ import annotations

import importlib
from dataclasses import dataclass
from types import ModuleType
from typing import Any


@dataclass(frozen=True)
class Command:
    """A command: a line about it, and the module with its `run` and the class of its options."""

    about: str
    module: str
    options: str

    def load(self) -> tuple[ModuleType, type[Any]]:
        """Its module, and the class of its options."""
        module = importlib.import_module(f"quorate_reports.{self.module}")
        return module, getattr(module, self.options)


JOBS = {
    "Find": {
        "new": Command("write a starter model, or copy a protocol", "commands.new.command", "NewOptions"),
        "check": Command("search for a way to break a model", "commands.check.command", "CheckOptions"),
        "simulate": Command(
            "take random walks where a model is too large", "commands.simulate.command", "SimulateOptions"
        ),
        "mend": Command("the smallest changes that keep every promise", "commands.repair.command", "MendOptions"),
        "examples": Command("the protocols that come with Quorate", "cli.examples", "ExamplesOptions"),
    },
    "Show": {
        "show": Command("draw the last failure, or the states of a model", "commands.show.command", "ShowOptions"),
        "explore": Command("walk through a model in the browser", "commands.explore.command", "ExploreOptions"),
    },
    "Prove": {
        "prove": Command("prove its properties for any number of steps", "commands.prove.command", "ProveOptions"),
        "chance": Command(
            "how likely something is, and how long it takes", "commands.probabilistic.command", "ChanceOptions"
        ),
    },
    "Hold": {
        "test": Command("run a project's or a protocol's checks", "commands.suite.command", "TestOptions"),
        "check-log": Command("compare a program's log with a model", "commands.conformance.command", "CheckLogOptions"),
        "diff": Command("what an edit changes in behaviour", "commands.diff.command", "DiffOptions"),
        "mutate": Command("would the properties notice a mistake?", "commands.mutation.command", "MutateOptions"),
        "receipt": Command("what is known of a design, on one page", "commands.receipt.command", "ReceiptOptions"),
    },
    "Agents": {
        "agent": Command("teach a coding agent to use Quorate", "agents.install", "AgentOptions"),
        "mcp": Command("serve Quorate's tools to a coding agent", "agents.mcp_command", "McpOptions"),
    },
    "Help": {
        "completion": Command("let Tab complete commands and models", "cli.completion", "CompletionOptions"),
        "help": Command("a command's options; `help language`: how to write a model", "cli.help", "HelpOptions"),
    },
}
"""In the order in which people need them."""

COMMANDS = {name: command for commands in JOBS.values() for name, command in commands.items()}
