"""Catalog entries for errors in processes, the generator methods that are split into steps at each `yield`."""

from quorate.compiler.diagnostics.entry import Entry

QUEUE_MODEL = """\
class Queue(Model):
    Worker = Node(2)
    Job = Node(2)
    holder = Map(Job, Worker | None, init=None)
    job = Map(Worker, Job | None, init=None)
"""


PROCESS_ERRORS = (
    Entry(
        "Q610",
        "wrong process signature",
        "A process takes at most one argument, its node. Declare it in both the decorator and the method.",
        """\
@process(i=Worker)
def work(self):
#   ^^^^
    yield "take"
""",
        QUEUE_MODEL,
    ),
    Entry(
        "Q611",
        "`yield` without a unique label",
        'The label names the next step. Write `yield "take"`, or `j = yield "take", self.Job` to choose a job.',
        """\
@process(i=Worker)
def work(self, i):
    while True:
        yield
      # ^^^^^
""",
        QUEUE_MODEL,
    ),
    Entry(
        "Q612",
        "loop or process without a leading `yield`",
        "Begin the body with a `yield`. Otherwise one atomic step would span two iterations.",
        """\
@process(i=Worker)
def work(self, i):
    yield "begin"
    while self.job[i] is None:
  # ^^^^^^^^^^^^^^^^^^^^^^^^^^
        for j in self.Job:
            if self.holder[j] is None:
                self.job[i] = j
        yield "look"
""",
        QUEUE_MODEL,
    ),
    Entry(
        "Q613",
        "misplaced `yield`",
        "A `yield` can be nested only in `if` and `while`. Replace `for` with `while` and a state variable.",
        """\
@process(i=Worker)
def work(self, i):
    yield "begin"
    for j in self.Job:
        yield "look"
      # ^^^^^^^^^^^^
        self.holder[j] = i
""",
        QUEUE_MODEL,
    ),
    Entry(
        "Q614",
        "local used across a `yield`",
        "Locals do not survive a `yield`. Keep the value in a state variable.",
        """\
@process(i=Worker)
def work(self, i):
    while True:
        j = yield "take", self.Job
        self.holder[j] = i
        yield "give_back"
        self.holder[j] = None
        #           ^
""",
        QUEUE_MODEL,
    ),
    Entry(
        "Q615",
        "process advanced by another action",
        "Other actions can only reset a process to its first label. To change the flow, override the process in a "
        "subclass.",
        """\
@process(i=Worker)
def work(self, i):
    yield "take"
    self.job[i] = None
    yield "rest"

@action(i=Worker)
def skip(self, i):
    self.work[i] = "rest"
    #              ^^^^^^
""",
        QUEUE_MODEL,
    ),
)
