"""The entry type of the diagnostics catalog, and the source code shared by its examples."""

import textwrap
from dataclasses import dataclass

EXAMPLE_IMPORTS = "import random\nfrom dataclasses import dataclass\nfrom enum import Enum\nfrom quorate import *\n\n\n"

EXAMPLE_MODEL = """\
class Role(Enum):
    FOLLOWER = 0
    LEADER = 1


class Election(Model):
    servers = Param(3)
    Server = Node(servers)
    Term = Int(0, 5)
    Vote = Message(src=Server, dst=Server, term=Term)
    role = Map(Server, Role, init=Role.FOLLOWER)
    term = Map(Server, Term, init=0)
    leader = Option(Server, init=None)
    votes = Map(Server, Set(Server), init=set())
    log = Seq(Term, 3, init=())
    network = Network(Vote)

    def quorum(self, nodes):
        return 2 * len(nodes) > self.servers
"""


@dataclass(frozen=True)
class Entry:
    """The documentation of one diagnostic code: a title, an explanation and an example.

    The example is a whole file, or members to add to `model`. A `# ^^^` line marks the reported span in the line above
    it. If `free_parameter` is set, the example fails only in a proof for every value of that parameter. If
    `is_limit`, the example is valid Python that the compiler does not translate, so a search runs it in CPython.
    """

    code: str
    title: str
    explanation: str
    example: str
    model: str = EXAMPLE_MODEL
    free_parameter: str | None = None
    is_limit: bool = False

    @property
    def severity(self) -> str:
        """The severity: "warning" for Q9xx codes and limits, which do not block a check, and otherwise "error"."""
        return "warning" if self.is_limit or self.code.startswith("Q9") else "error"

    def source(self) -> str:
        """Return the example as a complete source file."""
        if "\nclass " in f"\n{self.example}":
            return EXAMPLE_IMPORTS + self.example
        return f"{EXAMPLE_IMPORTS}{self.model}\n{textwrap.indent(self.example, '    ')}"
