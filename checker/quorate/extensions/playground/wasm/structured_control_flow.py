"""Control-flow analysis for translating LLVM branches into WebAssembly's nested blocks and loops.

The kernel's control flow is reducible (each loop has one entry), so the dominator tree determines the nesting (Ramsey,
"Beyond Relooper: recursive translation of unstructured control flow to structured control flow", 2022).
"""

from collections import defaultdict

from quorate.data.errors import InternalError
from quorate.extensions.playground.wasm.llvm_parser import ParsedBlock, ParsedFunction


class ControlFlowGraph:
    """The reachable blocks of a function, numbered in reverse postorder.

    `loop_headers` are the targets of back edges, and `merges` have several forward predecessors. `merge_children` lists
    the merges that each block immediately dominates, in descending order.
    """

    def __init__(self, function: ParsedFunction) -> None:
        self.blocks = _reverse_postorder(function)
        self.block_index = {block.name: index for index, block in enumerate(self.blocks)}
        predecessors: dict[int, list[int]] = defaultdict(list)
        for index, block in enumerate(self.blocks):
            for target in block.targets:
                predecessors[self.block_index[target]].append(index)
        idom = _immediate_dominators(predecessors, len(self.blocks))
        self.loop_headers = {index for index, sources in predecessors.items() if any(p >= index for p in sources)}
        for loop in self.loop_headers:
            if any(p >= loop and _common_dominator(idom, loop, p) != loop for p in predecessors[loop]):
                raise InternalError(f"{function.name} has an irreducible loop at {self.blocks[loop].name}")
        self.merges = {index for index, sources in predecessors.items() if sum(p < index for p in sources) > 1}
        self.merge_children: dict[int, list[int]] = defaultdict(list)
        for index in sorted(self.merges, reverse=True):
            self.merge_children[idom[index]].append(index)


def _reverse_postorder(function: ParsedFunction) -> list[ParsedBlock]:
    entry = next(iter(function.blocks.values()))
    seen, postorder = {entry.name}, []
    path = [(entry, iter(entry.targets))]
    while path:
        block, targets = path[-1]
        target = next((name for name in targets if name not in seen), None)
        if target is None:
            postorder.append(block)
            path.pop()
        else:
            seen.add(target)
            successor = function.blocks[target]
            path.append((successor, iter(successor.targets)))
    return postorder[::-1]


def _immediate_dominators(predecessors: dict[int, list[int]], count: int) -> dict[int, int]:
    """Return each block's immediate dominator (Cooper, Harvey and Kennedy, "A simple, fast dominance algorithm")."""
    idom = {0: 0}
    changed = True
    while changed:
        changed = False
        for block in range(1, count):
            processed = [source for source in predecessors[block] if source in idom]
            dominator = processed[0]
            for source in processed[1:]:
                dominator = _common_dominator(idom, dominator, source)
            if idom.get(block) != dominator:
                idom[block], changed = dominator, True
    return idom


def _common_dominator(idom: dict[int, int], a: int, b: int) -> int:
    while a != b:
        if a > b:
            a = idom[a]
        else:
            b = idom[b]
    return a
