"""Tests that a model pickled for a spawned process behaves like the original, wherever it was defined."""

import dataclasses
import enum
import functools
import re
import subprocess
import threading
from typing import NamedTuple

import pytest

from quorate import Int, Model, Var, action, invariant, require
from quorate.compiler.build import ModelBuild
from quorate.data.errors import QuorateError, UsageError
from quorate.host.supervision import SupervisedChild
from quorate.language.faults.injection import with_faults
from quorate.language.loading.finder import find_model
from quorate.language.loading.git_revisions import open_model
from quorate.language.source.parse_cache import exec_source

COUNTER = """
import threading
from quorate import Int, Model, Timer, action, invariant, require
{imports}
unused = threading.Lock()

class Counter(Model):
    count = Int(0, 5, init=0)
    alarm = Timer(2, init=2)

    @action
    def step(self):
        require(self.count < {limit})
        self.count += 1

    @invariant
    def small(self):
        return self.count <= {limit}
"""


def in_child(function, *arguments):
    with SupervisedChild(lambda pipe: pipe.send(function(*arguments)), may_fork=False) as child:
        try:
            return child.receive(600)
        except QuorateError as error:
            return error


def behaviour(model):
    """Return the model's compiled form and the Python successors of its first initial state."""
    steps = [(step.action, step.state.to_data()) for step in model.successors(model.initial_states()[0])]
    return re.sub(r"0x[0-9a-f]+", "", repr(ModelBuild(model).system())), steps


def local_model():
    class Light(enum.Enum):
        RED = 0
        GREEN = 1

    limit = 2

    class Crossing(Model):
        light = Var(Light, init=Light.RED)
        cars = Int(0, 3, init=0)

        @action
        def switch(self):
            require(self.light == Light.RED and self.cars < limit)
            self.light = Light.GREEN

        @invariant
        def few(self):
            return self.cars <= limit

    return Crossing


@pytest.mark.slow
def test_models_of_every_origin_behave_the_same_in_a_child_process(tmp_path, monkeypatch):
    monkeypatch.chdir(tmp_path)
    package = tmp_path / "counters"
    package.mkdir()
    (package / "__init__.py").write_text("")
    (package / "limits.py").write_text("LIMIT = 2")
    (package / "counter.py").write_text(COUNTER.format(imports="from . import limits", limit="limits.LIMIT"))
    for command in ("init -q", "add .", "-c user.name=a -c user.email=a@example.org commit -qm first"):
        subprocess.run(["git", *command.split()], check=True)
    (package / "limits.py").write_text("LIMIT = 3 # edited")
    old = open_model("HEAD:counters/counter.py")
    classes = {
        "revision": old,
        "package": find_model("counters/counter.py"),
        "function": local_model(),
        "notebook": exec_source(COUNTER.format(imports="", limit=4), "<cell 1>", {"__name__": "__main__"})["Counter"],
        "faults": with_faults(find_model("two-phase-commit"), crash=1),
        "processes": find_model("dijkstra"),
        "transactions": find_model("idempotency-key"),
    }
    models = {name: cls() for name, cls in classes.items()}
    expected = {name: behaviour(model) for name, model in models.items()}
    assert expected["revision"] != expected["package"]
    received = in_child(lambda: {name: behaviour(model) for name, model in models.items()})
    assert received == expected


def test_local_classes_and_closures_survive_pickling():
    class Level(enum.IntFlag):
        READ = 1
        WRITE = 2
        ALSO_READ = 1

    class Planet(enum.Enum):
        EARTH = (6, "blue")

        def __init__(self, mass, colour):
            self.mass, self.colour = mass, colour

    class Point(NamedTuple):
        x: int

    @dataclasses.dataclass(frozen=True, slots=True)
    class Key:
        level: Level = Level.READ

    class Base:
        subclasses = 0

        def __init_subclass__(cls):
            Base.subclasses += 1

    class Derived(Base):
        z, a = 1, 2

        @functools.cached_property
        def total(self):
            return self.z + self.a

    @functools.cache
    def factorial(n):
        return n * factorial(n - 1) if n else 1

    table = {Key(): Point(3), Planet.EARTH: Level.READ | Level.WRITE}

    def observe():
        identities = Level.ALSO_READ is Level.READ, Level(3) is table[Planet.EARTH], Planet((6, "blue")) is Planet.EARTH
        order = [name for name in vars(Derived) if len(name) == 1]
        fields = dataclasses.asdict(Key()) == {"level": 1}
        return (
            identities,
            order,
            fields,
            table[Key()].x,
            Planet.EARTH.mass,
            Base.subclasses,
            Derived().total,
            factorial(4),
        )

    assert in_child(observe) == ((True, True, True), ["z", "a"], True, 3, 6, 1, 3, 24)


def test_unpicklable_object_in_action_is_a_usage_error_not_a_model_error():
    lock = threading.Lock()

    class Locked(Model):
        count = Int(0, 1, init=0)

        @action
        def step(self):
            require(not lock.locked())

    model = Locked()
    error = in_child(lambda: len(list(model._interpreter.transitions(model.initial_states()[0]))))
    with pytest.raises(UsageError, match=r"cannot send the model to a child process: .* type lock"):
        raise error
