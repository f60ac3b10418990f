"""The places where extensions attach to the command line and the reports. No other core module names their modules.

`quorate.extension_table.load_hook` imports a module on first use. This module does not import the checker, because
pytest loads it in every project that has Quorate installed.
"""

from pathlib import Path

EXTENSIONS_DIR = Path(__file__).parent / "extensions"

COMMANDS = {
    "check-log": ("trace validation of a log", "extensions.logs.command", "CheckLogOptions"),
    "chance": ("probabilistic model checking", "extensions.probabilistic.command", "ChanceOptions"),
    "mend": ("automatic repair of a failing model (experimental)", "extensions.repair.command", "MendOptions"),
    "receipt": ("one-page assurance report (experimental)", "extensions.receipt.command", "ReceiptOptions"),
    "agent": ("set up a coding agent to use Quorate", "extensions.agents.install", "AgentOptions"),
    "mcp": ("serve Quorate's tools over MCP", "extensions.agents.mcp_command", "McpOptions"),
}
"""The fields of each command's `cli.command_table.Subcommand`: its summary, its module and its options class."""

SCHEMA_DIRS = {
    "check-log": EXTENSIONS_DIR / "logs",
    "chance": EXTENSIONS_DIR / "probabilistic",
    "mend": EXTENSIONS_DIR / "repair",
    "receipt": EXTENSIONS_DIR / "receipt",
}
"""The folder that holds the JSON Schema of each command."""

RENDERERS = {
    "quorate.extensions.probabilistic.results": "quorate_reports.extensions.probabilistic.renderer",
    "quorate.extensions.repair.results": "quorate_reports.extensions.repair.renderer",
}
"""The module that defines `line`, `text` and `html` for the result types of each module."""

EXPORT_SQL = "quorate_reports.extensions.database.sql_script:trace_to_sql"
"""The exporter for `quorate show --format sql`."""

PYTEST_PLUGINS = ("quorate_reports.extensions.conformance.pytest_plugin",)
"""The modules that Quorate's pytest plugin registers as further plugins."""
