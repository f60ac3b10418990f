"""Render a clause as the Python source of an `@invariant`, with an English docstring if it has one."""

import re
from textwrap import wrap

from quorate.analyses.prove.lemmas.clause_to_english import describe_implication
from quorate.analyses.prove.lemmas.type_atoms import negate
from quorate.analyses.prove.lemmas.vocabulary import Clause, Vocabulary
from quorate.data.results import FoundLemma

LESS_THAN = re.compile(r"[\w.\[\]()]+ < [\w.\[\]()]+")


def clause_to_lemma(clause: Clause, vocabulary: Vocabulary, name: str) -> FoundLemma:
    """Convert a clause to a universally quantified implication, written as an invariant called `name`."""
    names = [n for n in vocabulary.bound if any(n in vocabulary.atoms[atom].names for atom, _ in clause)]
    given, then = _split_implication(clause, vocabulary)
    doc = describe_implication(given, then, vocabulary.variables)
    loops = dict(zip(names, vocabulary.variables.for_clauses(names), strict=True))
    for index in filter(vocabulary.variables.is_index_only, names):
        # Loop over `range(len(...))`: no fixed range covers a sequence of arbitrary length.
        in_bounds = re.compile(rf"{index} < (len\([^()]+\))(?: and |$)")
        if match := next(filter(None, map(in_bounds.match, given)), None):
            del loops[index]
            loops[index] = f"for {index} in range({match[1]})"
            given, then = (_drop_conjunct(match[0].removesuffix(" and "), side) for side in (given, then))
    return format_lemma(name, " and ".join(map(_as_conjunct, given)), _join_with_or(then), list(loops.values()), doc)


def _split_implication(clause: Clause, vocabulary: Vocabulary) -> tuple[list[str], list[str]]:
    """Split a clause into premises (negative literals) and conclusions (positive literals). If a side would be empty,
    move a negated comparison there: `a <= b if c` is easier to read than `not (c and b < a)`."""
    given, then = ([vocabulary.atoms[n].text for n, sign in clause if sign == side] for side in (False, True))
    if not then or (not given and len(then) > 1):
        full, empty = (then, given) if then else (given, then)
        if comparisons := sorted(filter(LESS_THAN.fullmatch, full), key=lambda text: "m." in text):
            full.remove(comparisons[-1])
            empty.append(negate(comparisons[-1]))
    return given, then


def _drop_conjunct(conjunct: str, conditions: list[str]) -> list[str]:
    """Remove `conjunct` wherever it is a whole condition or the first conjunct of one."""
    return [text.removeprefix(f"{conjunct} and ") for text in conditions if text != conjunct]


def format_lemma(name: str, given: str, then: str, loops: list[str], sentence: str = "") -> FoundLemma:
    """Write the invariant that `given` implies `then` in all iterations of `loops`. Either side may be empty."""
    member = re.fullmatch(r"(\w+|m\.\w+\([^()]*\)) in ([\w.\[\]]+)", given)
    negation = f"{member[1]} not in {member[2]}" if member else f"not ({given})" if " " in given else f"not {given}"
    if not loops:
        body = f"{negation} or {then}" if given and then else then or negation
    else:
        lines = (
            ["all(", then, *loops, *([f"if {given}"] if given else [])]
            if then
            else ["not any(", given or "True", *loops]
        )
        body = "\n        ".join(lines) + "\n    )"
    doc = wrap(f'"""{sentence}"""', 100) if sentence else []
    return FoundLemma(
        name,
        "\n    ".join([f"@invariant\ndef {name}(m):", *doc, f"return {body}\n"]),
        f"{then} if {given}" if given and then else then or negation,
        sentence,
    )


def _join_with_or(terms: list[str]) -> str:
    return terms[0] if len(terms) == 1 else " or ".join(f"({t})" if _has_top_level(t, "and") else t for t in terms)


def _as_conjunct(text: str) -> str:
    """Parenthesize a condition if it has a top-level `or`."""
    return f"({text})" if _has_top_level(text, "or") else text


def _has_top_level(text: str, operator: str) -> bool:
    while (outer := re.sub(r"\([^()]*\)", "", text)) != text:
        text = outer
    return f" {operator} " in text
