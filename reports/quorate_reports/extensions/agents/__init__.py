"""Integration with coding agents: a Model Context Protocol (MCP) server and an installable skill.

Start with `server`, which defines the tools.
"""
