"""Catalog entries for errors in processes, the generator methods that are split into steps at each `yield`."""

from __future__ import annotations

from quorate.compiler.diagnostics.entry import Entry

QUEUE_MODEL = """\
class Queue(Model):
    Worker = Node(2)
    Job = Node(2)
    holder = Map(Job, Worker | None, init=None)
    job = Map(Worker, Job | None, init=None)

"""


def _queue_example(method: str) -> str:
    """Return the source of `QUEUE_MODEL` with `method` added to the class."""
    return QUEUE_MODEL + "".join(f"    {line}\n" if line else "\n" for line in method.splitlines())


PROCESS_ERRORS = (
    Entry(
        "Q610",
        "a process with other arguments",
        "A process has one argument, the node that it belongs to; or none, if there is only one such process.",
        "Name the type in the decorator, and the argument in the method.",
        _queue_example("""\
@process(i=Worker)
def work(self):
#   ^^^^
    yield "take"
"""),
    ),
    Entry(
        "Q611",
        "a yield without a usable name",
        "A yield names the place where a process waits, and so the step that goes on there. Each place needs a name "
        "that nothing else in the model has.",
        'Write yield "take", or j = yield "take", self.Job to choose a job.',
        _queue_example("""\
@process(i=Worker)
def work(self, i):
    while True:
        yield
      # ^^^^^
"""),
    ),
    Entry(
        "Q612",
        "a loop without a yield at its beginning",
        "A step ends at the next yield. If a loop does not begin with one, the end of one round and the beginning of "
        "the next are a single step, and nobody can come between them. A process begins with a yield for the same "
        "reason.",
        "Begin the loop, or the process, with a yield.",
        _queue_example("""\
@process(i=Worker)
def work(self, i):
    yield "begin"
    while self.job[i] is None:
  # ^^^^^^^^^^^^^^^^^^^^^^^^^^
        for j in self.Job:
            if self.holder[j] is None:
                self.job[i] = j
        yield "look"
"""),
    ),
    Entry(
        "Q613",
        "a yield where a process cannot wait",
        "A yield may stand in the method itself, in an `if` or in a `while`, and nowhere else.",
        "Instead of a `for`, write a `while`, and keep what is left to do in a variable of the model.",
        _queue_example("""\
@process(i=Worker)
def work(self, i):
    yield "begin"
    for j in self.Job:
        yield "look"
      # ^^^^^^^^^^^^
        self.holder[j] = i
"""),
    ),
    Entry(
        "Q614",
        "a local variable that is lost at a yield",
        "While a process waits, only the variables of the model keep their values.",
        "Make it a variable of the model.",
        _queue_example("""\
@process(i=Worker)
def work(self, i):
    while True:
        j = yield "take", self.Job
        self.holder[j] = i
        yield "give_back"
        self.holder[j] = None
        #           ^
"""),
    ),
    Entry(
        "Q615",
        "a process that another step moves",
        "Only the process itself goes from place to place. Other steps can only send it back to its beginning, as a "
        "crash does.",
        "Write its first place, or write the whole process anew in a subclass.",
        _queue_example("""\
@process(i=Worker)
def work(self, i):
    yield "take"
    self.job[i] = None
    yield "rest"

@action(i=Worker)
def skip(self, i):
    self.work[i] = "rest"
    #              ^^^^^^
"""),
    ),
)
