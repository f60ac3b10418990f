"""How the blocks of a function nest, so that each jump leaves a WebAssembly block or repeats a loop.

The kernel's control flow is reducible: each loop has one way in. Then its tree of dominators says what stands inside
what (Ramsey, "Beyond Relooper: recursive translation of unstructured control flow to structured control flow", 2022).
"""

from __future__ import annotations

from collections import defaultdict

from quorate.codegen.llvm.wasm.llvm_parser import ParsedBlock, ParsedFunction
from quorate.data.errors import InternalError


class Flow:
    """The blocks that can be reached, in reverse postorder, and the numbers of those that several jumps lead to.

    `loops` are jumped to from behind, `merges` from several places before; `inside` has for each block the merges that
    it dominates directly, the last first.
    """

    def __init__(self, function: ParsedFunction) -> None:
        self.blocks = _reverse_postorder(function)
        self.number = {block.name: number for number, block in enumerate(self.blocks)}
        before: dict[int, list[int]] = defaultdict(list)
        for number, block in enumerate(self.blocks):
            for target in block.targets:
                before[self.number[target]].append(number)
        above = _dominators(before, len(self.blocks))
        self.loops = {number for number, found in before.items() if any(one >= number for one in found)}
        for loop in self.loops:
            if any(one >= loop and _common(above, loop, one) != loop for one in before[loop]):
                raise InternalError(f"{function.name} has a loop with two ways in, at {self.blocks[loop].name}")
        merges = {number for number, found in before.items() if sum(one < number for one in found) > 1}
        self.merges = merges
        self.inside: dict[int, list[int]] = defaultdict(list)
        for number in sorted(merges, reverse=True):
            self.inside[above[number]].append(number)


def _reverse_postorder(function: ParsedFunction) -> list[ParsedBlock]:
    entry = next(iter(function.blocks.values()))
    seen, done = {entry.name}, []
    path = [(entry, iter(entry.targets))]
    while path:
        block, left = path[-1]
        target = next((name for name in left if name not in seen), None)
        if target is None:
            done.append(block)
            path.pop()
        else:
            seen.add(target)
            following = function.blocks[target]
            path.append((following, iter(following.targets)))
    return done[::-1]


def _dominators(before: dict[int, list[int]], count: int) -> dict[int, int]:
    """The immediate dominator of each block (Cooper, Harvey and Kennedy, "A simple, fast dominance algorithm")."""
    above = {0: 0}
    changed = True
    while changed:
        changed = False
        for number in range(1, count):
            known = [one for one in before[number] if one in above]
            found = known[0]
            for one in known[1:]:
                found = _common(above, found, one)
            if above.get(number) != found:
                above[number], changed = found, True
    return above


def _common(above: dict[int, int], one: int, other: int) -> int:
    """The nearest block that dominates both."""
    while one != other:
        if one > other:
            one = above[one]
        else:
            other = above[other]
    return one
