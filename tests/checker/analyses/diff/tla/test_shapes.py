"""Matching TLA+ representations to those of a port: functions, union types and PlusCal processes."""

import enum

from quorate import Int, Map, Message, Model, Network, Node, Record, action, init, process, require
from quorate.analyses.diff.tla.specification import compare_with
from quorate.analyses.diff.tla.tlc import dump_state_graph


def written(folder, states, steps):
    """Write a state graph in TLC's DOT format and load it. The first state is initial; steps are (from, to, label)."""
    lines = []
    for number, text in enumerate(states, 1):
        label = text.replace("\\", "\\\\").replace('"', '\\"').replace("\n", "\\n")
        lines.append(f'{number} [label="{label}"{",style = filled" if number == 1 else ""}]')
    path = folder / "Spec.dot"
    path.write_text("\n".join([*lines, *(f'{src} -> {dst} [label="{label}"]' for src, dst, label in steps)]))
    return dump_state_graph(path)


class Place(enum.Enum):
    A = "A"
    B = "B"
    C = "C"


ROADS = frozenset({(Place.A, Place.B), (Place.B, Place.C)})


class Carts(Model):
    """Carts on roads, of which the specification knows no others, and who has come from where."""

    carts = Map(Place, Map(Place, Int(0, 1)), init=0)
    parent = Map(Place, Place | None, init=None)

    @action(road=ROADS)
    def leave(self, road):
        one, other = road
        require(self.carts[one][other] == 0)
        self.carts[one][other] = 1
        self.parent[other] = one


def test_function_of_pairs_matches_nested_map(tmp_path):
    """Keys outside the TLA+ function's domain are ignored as long as their values never change."""

    def state(one, other):
        carts = f"(<<A, B>> :> {one} @@ <<B, C>> :> {other})"
        return f"/\\ carts = {carts}\n/\\ parent = [B |-> {'A' if one else 'Nil'}, C |-> {'B' if other else 'Nil'}]"

    states = [state(*pair) for pair in ((0, 0), (1, 0), (0, 1), (1, 1))]
    steps = [(1, 2, "Leave"), (1, 3, "Leave"), (2, 4, "Leave"), (3, 4, "Leave")]
    diff, counterparts = compare_with(written(tmp_path, states, steps), Carts)
    assert diff.same
    assert diff.common == 4
    assert "parent[A]" in counterparts.constant

    class Thieves(Carts):
        """Something happens where the specification has nothing."""

        @action
        def steal(self):
            self.parent[Place.A] = Place.C

    diff, counterparts = compare_with(written(tmp_path, states, steps), Thieves)
    assert not diff.same
    assert "parent[A]" not in counterparts.constant


class Lift(Model):
    """Who is in a lift is on no floor: the specification has `Floor \\cup Lift` there."""

    Person = Node(1)
    Cabin = Node(2)
    At = Record(floor=Int(1, 2))
    Inside = Record(cabin=Cabin)
    place = Map(Person, At | Inside, init=...)

    @init(p=Person)
    def begin(self, p):
        self.place[p] = self.At(floor=1)

    @action(p=Person, c=Cabin)
    def enter(self, p, c):
        require(isinstance(self.place[p], self.At))
        self.place[p] = self.Inside(cabin=c)


def test_union_value_matches_single_field_records(tmp_path):
    states = [f"place = [p1 |-> {value}]" for value in ("1", "e1", "e2")]
    graph = written(tmp_path, states, [(1, 2, "Enter"), (1, 3, "Enter")])
    diff, _ = compare_with(graph, Lift)
    assert diff.same
    assert diff.common == 3


class Post(Model):
    """A node has two processes, and there is a single one."""

    Host = Node(2)
    Ask = Message(src=Host)
    AskAgain = Message(src=Host)
    letters = Network(Ask, AskAgain)

    @process(h=Host)
    def client(self, h):
        yield "ask"
        self.letters.send(self.Ask(src=h))

    @process(h=Host)
    def server(self, h):
        yield "repeat", self.Ask
        self.letters.send(self.AskAgain(src=h))

    @process
    def clock(self):
        yield "tick"


def test_pluscal_pc_matches_process_labels(tmp_path):
    """PlusCal has a single `pc` function for all processes. The graph is the model's own, rewritten in that style."""
    model = Post()
    numbers, todo, steps = {}, list(model.initial_states()), []
    for state in todo:
        numbers.setdefault(state, len(numbers) + 1)
        for step in model.successors(state):
            if step.state not in numbers:
                numbers[step.state] = len(numbers) + 1
                todo.append(step.state)
            steps.append((numbers[state], numbers[step.state], step.action))

    def text(state):
        data = state.to_data()
        pc = {'"Clock"': data["clock"]}
        for letter, name in (("c", "client"), ("s", "server")):
            pc |= {f"{letter}{number}": label for number, (_, label) in enumerate(data[name]["#map"], 1)}
        labels = " @@ ".join(f'{name} :> "{label.title()}"' for name, label in pc.items())
        letters = (
            f'[type |-> "{m["tag"]}Message", src |-> {"c" if m["tag"] == "Ask" else "s"}{m["value"]["src"][1:]}]'
            for m in data["letters"]["#set"]
        )
        return f"/\\ pc = ({labels})\n/\\ letters = {{{', '.join(letters)}}}"

    graph = written(tmp_path, map(text, numbers), steps)
    diff, counterparts = compare_with(graph, Post)
    assert diff.same
    assert diff.common == len(numbers) > 10
    assert counterparts.variables["pc"] == "client, server and clock"
    assert {counterparts.names[name] for name in ("c1", "s1")} == {"h1"}
