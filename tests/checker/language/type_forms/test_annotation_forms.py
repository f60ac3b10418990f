"""Quotes, `Final`, `NewType` and aliases do not change the type of a field. Release 1.3.0 refused these spellings."""

import pytest

from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model
from quorate.language.objects.cells import immutable_fields

MODEL = """\
{future}
from dataclasses import dataclass
from typing import Annotated, Final, Literal, NewType, Optional, Union
from quorate import Int, Model, Option, Seq

Term = Annotated[int, Int(0, 2)]
Ballot = NewType("Ballot", Term)
{aliases}

@dataclass
class Peer:
    spelled: {spelled}
    plain: {plain}

@dataclass(frozen=True)
class Entry:
    ok: bool

class M(Model):
    peer = Option(Peer, init=None)
"""
ALIASES = """
type Epoch = Term
type Bound = Int(0, 2)
type Maybe[T] = T | None
type Log = Annotated[tuple, Seq(Epoch, 2)]
type Tree = tuple[Tree, Tree]
"""
LOG = "Annotated[tuple, Seq(Term, 2)]"
SPELLINGS = {
    'Optional["Entry"]': '"Entry | None"',
    'Union["Entry", None]': '"Entry | None"',
    'set["Entry"]': '"set[Entry]"',
    'tuple["Term", bool]': "tuple[Term, bool]",
    "\"Optional['Term']\"": "Term | None",
    'Annotated["int | None", "the term", Int(0, 2)]': "Term | None",
    'Optional[Literal["Term"]]': 'Literal["Term"] | None',
    "Final[bool]": "bool",
    f"Final[{LOG}]": LOG,
    'Final["frozenset[Term]"]': "frozenset[Term]",
    "Ballot": "Term",
}
WITH_ALIASES = {
    "Epoch": "Term",
    "Epoch | None": "Term | None",
    "Annotated[int, Bound]": "Term",
    "Maybe[Epoch]": "Term | None",
    "set[Epoch]": "set[Term]",
    "Log": LOG,
}


@pytest.fixture(params=["", "from __future__ import annotations"], ids=["evaluated", "postponed"])
def peer_type(request, tmp_path):
    def load(spelled, plain):
        (tmp_path / "m.py").write_text(
            MODEL.format(future=request.param, aliases=ALIASES, spelled=spelled, plain=plain)
        )
        return find_model(str(tmp_path / "m.py"))()._meta.variables["peer"].of

    return load


@pytest.mark.parametrize("spelled", [*SPELLINGS, *WITH_ALIASES])
def test_a_spelling_has_the_type_of_the_plain_annotation(peer_type, spelled):
    kind = peer_type(spelled, (SPELLINGS | WITH_ALIASES)[spelled])
    assert kind.fields["spelled"] == kind.fields["plain"]
    assert immutable_fields(kind.python_class) in (set(), {"spelled", "plain"})


@pytest.mark.parametrize("spelled", ['Optional["Peer"]', "Tree"])
def test_a_type_that_contains_itself_is_an_error(peer_type, spelled):
    with pytest.raises(LoadError, match="contains itself"):
        peer_type(spelled, "bool")


def test_an_undefined_name_in_quotes_is_an_error(peer_type):
    with pytest.raises(LoadError, match="names Entyr, which is undefined"):
        peer_type('set["Entyr"]', "bool")
