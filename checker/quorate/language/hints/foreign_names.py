"""Names and keywords that users bring from other tools, each with advice on how Quorate expresses the same idea.

They come from TLA+, Quint, P, Stateright, Promela, Hypothesis and plain Python. None is accepted as a synonym. A row
lists its guesses, separated by spaces. Case and underscores are ignored, so `oneof` also covers `oneOf` and `one_of`.
A test compiles the code that the advice quotes in backticks.
"""

from collections.abc import Collection

NAME_ADVICE = {
    "choose choice oneof anyof nondet pick either sampledfrom given": (
        "a choice is an argument: write `@action(x=Worker)`, or `@init(x=Worker)` for the initial state"
    ),
    "transition transitioninvariant actionproperty": (
        "write `@step_invariant` on a predicate of `(old, new)` for a property of every step; "
        "an ordinary step is an `@action`"
    ),
    "rule nextstate atomic dstep": "an atomic step is a method under `@action`",
    "guard precondition when": "write `require(condition)` in the action",
    "initial initialize initialstate initstates": (
        "give each variable an `init=`, or write `init=...` and assign it in a method under `@init`"
    ),
    "unchanged prime primed": "assign only the variables that change, as in `self.n += 1`",
    "forall": "write `all(self.done[w] for w in self.Worker)`",
    "exists": "write `any(self.done[w] for w in self.Worker)`",
    "safety never assertion ensure": "write `@invariant` on a predicate that must hold in every state",
    "sometimes cover witness": "write `@reachable` on a predicate that must hold in some state",
    "liveness temporal ltl progress": (
        "write `@eventually`, `@always_eventually` or `@eventually_always` on a predicate, "
        "or `leads_to(is_paid, is_served)`"
    ),
    "fair fairness wf sf weakfair strongfair weakfairness strongfairness": (
        'write `@action(fair="weak")` or `@action(fair="strong")`'
    ),
    "spec specification module protocol statemachine rulebasedstatemachine actormodel": (
        "a model is a subclass of `Model`"
    ),
    "const constant constants parameter": "a constant that a run can change is a parameter: write `Param(3)`",
    "variable variables statevar": "a declaration with `init=` is a state variable: write `Int(0, 3, init=0)`",
    "ghost auxiliary": "write `History(Bool(init=False))` for a variable that only lemmas read",
    "actor nodes modelvalue symmetric symmetry": "write `Worker = Node(2)` for a type of interchangeable identities",
    "proctype thread": "write `@process(w=Worker)` on a generator method that yields between its steps",
    "chan channel mailbox": 'write `Network(Ping, order="fifo")` for a queue on each link',
    "event msg mtype": "write `Ping = Message(src=Worker, dst=Worker)`",
    "send broadcast": "a network sends: write `self.network.send(m)` in an action, once for each message",
    "on onmsg onmessage handler recv": "write `@receive(Ping)` on a method that takes the message",
    "nat natural integer integers range byte": "write `Int(0, 3)`, with the lowest and the highest value",
    "str string text literal": "make the values members of an Enum class",
    "variant": "join records with |, as in `Ask | Vote`, or a type and None, as in `Worker | None`",
    "maybe nullable": "write `Worker | None`",
    "array dict mapping function hashmap": "write Map(K, V, init=...)",
    "list lists queue deque sequence vec": "write Seq(T, max_len, init=...)",
    "struct": "write Record(field=T, ...)",
    "subset powerset frozenset hashset": "write Set(T, init=...)",
    "multiset": "write Bag(T, capacity, init=...)",
}
"""Advice for a name that Quorate does not export."""

RENAMED_KEYWORDS = {
    "init": "default initial initialvalue initvalue start value",
    "default": "init initial value",
    "lo": "min minimum minvalue low lower",
    "hi": "max maximum maxvalue high upper",
    "minimum": "min minvalue lo low",
    "maximum": "max maxvalue hi high",
    "capacity": "size maxsize maxlen maxlength max bound limit buffer",
    "max_len": "size maxsize maxlength length len max bound limit capacity",
    "most": "max ticks timeout duration",
    "n": "count size",
    "durable": "persistent persist stable",
    "doc": "help description",
    "fair": "fairness",
    "fair_per": "per",
    "rate": "weight",
}
"""For a keyword of Quorate, the guesses that mean it in any declaration or decorator that has the keyword."""

KEYWORD_ADVICE = {
    ("Network", "lossy lose loses drop drops dropping unreliable"): ("write `loss=True`"),
    ("Network", "reliable lossless"): "a bag or FIFO network loses no messages unless it has `loss=True`",
    ("Network", "duplicating duplicate duplication dup"): (
        "the default network duplicates messages, and one with `duplicates=False` does not"
    ),
    ("Network", "ordered unordered ordering fifo inorder reorder reordering"): (
        'a network reorders messages unless it has `order="fifo"`'
    ),
    ("Network", "init"): "a network starts empty; send the first messages in a method under `@init`",
    ("Node", "init"): (
        "name the type, `Worker = Node(2)`; a variable that holds a node is `Var(Worker | None, init=None)`"
    ),
    ("Node", "ordered"): "write `symmetric=False` for nodes that have an order",
    ("Record Timer", "hidden"): "wrap the type in Var, as in `Var(Timer(3), init=None, hidden=True)`",
    ("action receive", "guard when precondition pre requires enabled condition"): (
        "write `require(condition)` in the method"
    ),
    ("action receive process", "weak strong wf sf"): 'write `fair="weak"` or `fair="strong"`',
    ("action receive invariant step_invariant reachable constraint eventually", "name"): "the method's name is used",
    ("eventually always_eventually eventually_always", "always forever stable stays repeatedly infinitelyoften"): (
        "write `@eventually_always` for a predicate that becomes true and stays true, "
        "or `@always_eventually` for one that is true infinitely often"
    ),
    ("always", "eventually"): "write `@always_eventually` for a predicate that is true infinitely often",
    ("eventually always_eventually eventually_always leads_to", "fair fairness weak strong"): (
        'fairness belongs to an action: write `@action(fair="weak")`'
    ),
    ("eventually always_eventually", "after when given"): (
        "write `leads_to(is_paid, is_served)` for a predicate that must follow another"
    ),
}
"""Advice for a keyword that is more than a renaming, by the declarations or decorators that receive it."""


def advise_on_name(name: str) -> str | None:
    """Return how Quorate expresses a name from another tool, or None if the name is not listed."""
    return next((advice for guesses, advice in NAME_ADVICE.items() if _is_listed(name, guesses)), None)


def advise_on_keyword(callee: str, keyword: str, valid: Collection[str]) -> str | None:
    """Return what replaces a keyword from another tool in a call of `callee`, which takes the `valid` keywords."""
    for (callees, guesses), advice in KEYWORD_ADVICE.items():
        if callee in callees.split() and _is_listed(keyword, guesses):
            return advice
    for replacement in valid:
        if _is_listed(keyword, RENAMED_KEYWORDS.get(replacement, "")):
            return f"write {replacement}= instead of {keyword}="
    return None


def _is_listed(name: str, guesses: str) -> bool:
    return name.lower().replace("_", "") in guesses.split()
