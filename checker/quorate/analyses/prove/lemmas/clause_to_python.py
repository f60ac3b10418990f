"""A clause as a lemma: in Python, and as a sentence."""

from __future__ import annotations

import re
from textwrap import wrap

from quorate.analyses.prove.lemmas.clause_to_english import sentence
from quorate.analyses.prove.lemmas.type_atoms import negated
from quorate.analyses.prove.lemmas.vocabulary import Clause, Vocabulary
from quorate.data.results import FoundLemma

LESS = re.compile(r"[\w.\[\]()]+ < [\w.\[\]()]+")


def found_lemma(clause: Clause, vocabulary: Vocabulary, name: str) -> FoundLemma:
    """A clause as an invariant: what is always so, for all for whom some conditions hold."""
    names = [n for n in vocabulary.bound if any(n in vocabulary.conditions[number].names for number, _ in clause)]
    given, then = _sides(clause, vocabulary)
    told = sentence(given, then, vocabulary)
    loops = dict(zip(names, vocabulary.names.loops(names), strict=True))
    for place in filter(vocabulary.names.is_only_a_place, names):
        # of a sequence of any length, no other range has all places
        there = re.compile(rf"{place} < (len\([^()]+\))(?: and |$)")
        if found := next(filter(None, map(there.match, given)), None):
            del loops[place]
            loops[place] = f"for {place} in range({found[1]})"
            given, then = (_without(found[0].removesuffix(" and "), side) for side in (given, then))
    return _written(name, " and ".join(map(_bracketed, given)), _either(then), list(loops.values()), told)


def _sides(clause: Clause, vocabulary: Vocabulary) -> tuple[list[str], list[str]]:
    """The conditions under which a clause says something, and those of which one is true then. Where a side would be
    empty, a comparison goes there: `a <= b if c` is easier to read than `not (c and b < a)`."""
    given, then = ([vocabulary.conditions[n].text for n, meant in clause if meant == side] for side in (False, True))
    if not then or (not given and len(then) > 1):
        full, empty = (then, given) if then else (given, then)
        if compared := sorted(filter(LESS.fullmatch, full), key=lambda text: "m." in text):
            full.remove(compared[-1])
            empty.append(negated(compared[-1]))
    return given, then


def _without(known: str, texts: list[str]) -> list[str]:
    """Some conditions without what is known anyway."""
    return [text.removeprefix(f"{known} and ") for text in texts if text != known]


def _written(name: str, given: str, then: str, loops: list[str], told: str) -> FoundLemma:
    inside = re.fullmatch(r"(\w+|m\.\w+\([^()]*\)) in ([\w.\[\]]+)", given)
    never = f"{inside[1]} not in {inside[2]}" if inside else f"not ({given})" if " " in given else f"not {given}"
    if not loops:
        body = f"{never} or {then}" if given and then else then or never
    else:
        lines = (
            ["all(", then, *loops, *([f"if {given}"] if given else [])]
            if then
            else ["not any(", given or "True", *loops]
        )
        body = "\n        ".join(lines) + "\n    )"
    doc = "\n    ".join(wrap(f'"""{told}"""', 100))
    return FoundLemma(
        name,
        f"@invariant\ndef {name}(m):\n    {doc}\n    return {body}\n",
        f"{then} if {given}" if given and then else then or never,
        told,
    )


def _either(texts: list[str]) -> str:
    return texts[0] if len(texts) == 1 else " or ".join(f"({one})" if _has(one, "and") else one for one in texts)


def _bracketed(text: str) -> str:
    """A condition that can stand beside `and`."""
    return f"({text})" if _has(text, "or") else text


def _has(text: str, word: str) -> bool:
    """True if `and` or `or` stands in a text, outside of all parentheses."""
    while (outer := re.sub(r"\([^()]*\)", "", text)) != text:
        text = outer
    return f" {word} " in text
