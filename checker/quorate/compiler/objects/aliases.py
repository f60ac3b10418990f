"""The facts of the provenance analysis: which paths may hold one object, and which copies have missed a write."""

from collections.abc import Callable, Collection, Iterable, Iterator
from dataclasses import dataclass, replace
from typing import NamedTuple

from quorate.compiler.objects.marks import SourceNode
from quorate.compiler.objects.paths import ANY, NEW, SIZE, Path, PathKey, Root, Step, is_exact, map_keys, precedes

MAX_ALIASES = 10_000
"""The limit on the aliases at one point of a step. Each `pair = (pair, pair)` multiplies their number."""


class TooManyAliasesError(Exception):
    """An assignment that exceeds `MAX_ALIASES`. Its argument is the span of the statement."""


class Origin(NamedTuple):
    """The `part` of a value that may be the object at `source`. A value without origins is new throughout."""

    part: Path
    source: Path
    is_repeated: bool = False
    """True if several elements of the value may be that one object."""


class Alias(NamedTuple):
    """Two paths that may hold one object. `link` is the statement that has given the object its second name."""

    one: Path
    other: Path
    link: SourceNode


class OtherName(NamedTuple):
    """Another `path` of an object, or of the part `below` it."""

    below: Path
    path: Path
    link: SourceNode


class Doubt(NamedTuple):
    """A write that Python would also show through the name that `link` creates, and that the IR does not."""

    link: SourceNode
    write: int
    """The number of the write."""


@dataclass(frozen=True)
class Facts:
    """What may hold at one point of a step. In contrast, the pairs of keys in `unequal` certainly differ."""

    aliases: frozenset[Alias] = frozenset()
    stale: frozenset[tuple[Path, Doubt]] = frozenset()
    unequal: frozenset[frozenset[PathKey]] = frozenset()


def merge(one: Facts | None, other: Facts | None) -> Facts | None:
    """Join two paths of control. None stands for unreachable code."""
    if one is None or other is None:
        return one or other
    return Facts(one.aliases | other.aliases, one.stale | other.stale, one.unequal & other.unequal)


class AliasTracker:
    """The current `facts`, and the `doubts` whose stale copy has been read."""

    def __init__(self) -> None:
        self.facts = Facts()
        self.doubts: set[Doubt] = set()
        self._roots_in_keys: set[Root] = set()
        """The roots that a key of some fact, past or present, reads. Most assignments change none of them."""

    # -- queries

    def may_equal(self, one: Step, other: Step) -> bool:
        if isinstance(one, str) and isinstance(other, str):
            return one == other
        if isinstance(one, str) or isinstance(other, str):
            return True
        for left, right in ((one, other), (other, one)):
            if left.kind == right.kind == "constant":
                return bool(left.value == right.value)
            if precedes(left, right) or (left.kind == "earlier" and left.value == right):
                return False
        return frozenset({one, other}) not in self.facts.unequal

    def overlap(self, one: Path, other: Path) -> bool:
        """Return True if one of two paths may start with the other."""
        return one[0] == other[0] and all(map(self.may_equal, one[1:], other[1:]))

    def other_names(self, path: Path) -> list[OtherName]:
        """Return the other paths of the object at `path`, and of its parts."""
        return [
            OtherName(near[len(path) :], (*far, *path[len(near) :]), link)
            for near, far, link in self._both_directions()
            if self.overlap(near, path)
        ]

    def all_paths(self, path: Path) -> list[Path]:
        """Return every path that may denote the object at `path`."""
        names = self.other_names(path)
        return [path, *(name.path for name in names if not name.below and name.path[0] != NEW)]

    def _both_directions(self) -> Iterator[Alias]:
        for alias in self.facts.aliases:
            yield alias
            yield Alias(alias.other, alias.one, alias.link)

    # -- reads and writes

    def read(self, path: Path) -> None:
        """Note a read of the whole value at a path."""
        self.doubts.update(doubt for stale, doubt in self.facts.stale if self.overlap(stale, path))

    def locate(self, path: Path) -> None:
        """Note a lookup of the object at a path, which does not read the contents of the object."""
        for stale, doubt in self.facts.stale:
            # Replacing an element does not change the length.
            is_unaffected = path[-1] == SIZE and len(stale) == len(path) and stale[-1] != SIZE
            if len(stale) <= len(path) and not is_unaffected and self.overlap(stale, path):
                self.doubts.add(doubt)

    def change(self, owner: Path, step: Step, write: int) -> None:
        """Note a write to one `step` of the object at `owner`, which makes its other copies stale there."""
        names = (name for name in self.other_names(owner) if not name.below)
        self.add(stale=[((*name.path, step), Doubt(name.link, write)) for name in names])

    # -- assignments: `hold` the value, `remove` the old object, and then `place` the value

    def hold(self, origins: Iterable[Origin], link: SourceNode, *, keeps_links: bool = False) -> None:
        """Bind the root `NEW` to a value. With `keeps_links`, the assignment only moves a local to another slot."""
        for origin in origins:
            held = (NEW, *origin.part)
            source = origin.source
            self.locate(source)
            aliases = [Alias(held, source, link)]
            for name in self.other_names(source):
                part = (*held, *name.below)
                name_link = name.link if keeps_links else link
                aliases.append(Alias(part, name.path, name_link))
                # If two parts of the source are one object, so are the two parts of its copy.
                if name.below and len(name.path) > len(source) and self.overlap(name.path, source):
                    aliases.append(Alias(part, (*held, *name.path[len(source) :]), name_link))
                elif ANY in origin.part and name.path[0] == source[0]:
                    aliases.append(Alias(part, part, name_link))
            if origin.is_repeated:
                aliases.append(Alias(held, held, link))
            missed = [(path, doubt) for path, doubt in self.facts.stale if self.overlap(path, source)]
            self.add(aliases, [((*held, *path[len(source) :]), doubt) for path, doubt in missed])
            if len(self.facts.aliases) > MAX_ALIASES:
                raise TooManyAliasesError(link.span)

    def remove(self, place: Path, *, only_parts: bool = False) -> None:
        """Drop the facts about what a place held. They stay if the path may denote several places."""
        depth = len(place) + only_parts

        def is_gone(path: Path) -> bool:
            return len(path) >= depth and path[: len(place)] == place

        def as_former(path: Path) -> Path:
            is_moved = path[0].kind == "variable" and is_gone(path)
            return (Root("former", path[0].number), *path[1:]) if is_moved else path

        if (self.facts.aliases or self.facts.stale) and is_exact(place):
            renamed = (Alias(as_former(one), as_former(other), link) for one, other, link in self.facts.aliases)
            aliases = (alias for alias in renamed if not is_gone(alias.one) and not is_gone(alias.other))
            stale = (fact for fact in self.facts.stale if not is_gone(fact[0]))
            self.facts = replace(self.facts, aliases=frozenset(aliases), stale=frozenset(stale))

    def place(self, places: list[Path]) -> None:
        """Move `NEW` to a place, which may have several paths."""

        def moved(path: Path) -> list[Path]:
            return [(*place, *path[1:]) for place in places] if path[0] == NEW else [path]

        facts = self.facts
        if not facts.aliases and not facts.stale:
            return
        self._note_keys(places)
        pairs = (Alias(a, b, link) for one, other, link in facts.aliases for a in moved(one) for b in moved(other))
        aliases = (alias for alias in pairs if alias.one != alias.other or not is_exact(alias.one))
        stale = ((path, doubt) for old, doubt in facts.stale for path in moved(old))
        self.facts = Facts(frozenset(aliases), frozenset(stale), facts.unequal)

    def add(self, aliases: Collection[Alias] = (), stale: Collection[tuple[Path, Doubt]] = ()) -> None:
        if aliases or stale:
            self._note_keys([*(alias.one + alias.other for alias in aliases), *(path for path, _ in stale)])
            self.facts = Facts(self.facts.aliases.union(aliases), self.facts.stale.union(stale), self.facts.unequal)

    def drop_roots(self, roots: Collection[Root]) -> None:
        kept = (alias for alias in self.facts.aliases if alias.one[0] not in roots and alias.other[0] not in roots)
        self.facts = replace(self.facts, aliases=frozenset(kept))

    # -- keys

    def _note_keys(self, paths: Iterable[Path]) -> None:
        self._roots_in_keys.update(
            root for path in paths for step in path if type(step) is PathKey for root in step.reads
        )

    def assume_unequal(self, one: PathKey, other: PathKey) -> None:
        if one != other and ANY not in (one, other):
            self.facts = replace(self.facts, unequal=self.facts.unequal | {frozenset({one, other})})

    def unequal_to(self, key: PathKey) -> list[PathKey]:
        return [other for pair in self.facts.unequal if key in pair for other in pair - {key}]

    def forget_keys(self, root: Root, rename: Callable[[PathKey], PathKey] = lambda key: ANY) -> None:
        """Rename the keys that depend on a root, because its value changes."""
        if self.facts.unequal:
            unequal = (keys for keys in self.facts.unequal if all(root not in key.reads for key in keys))
            self.facts = replace(self.facts, unequal=frozenset(unequal))
        if root in self._roots_in_keys:
            self._rewrite_paths(lambda path: map_keys(path, lambda key: rename(key) if root in key.reads else key))

    def forget_positions(self, sequence: Path, *, has_shifted: bool) -> None:
        """Forget the positions that denote other elements after a sequence has changed its length."""
        depth = len(sequence)

        def renumbered(path: Path) -> Path:
            key = path[depth] if len(path) > depth and self.overlap(path, sequence) else SIZE
            is_relative = isinstance(key, PathKey) and key.kind in ("from the end", "from", "before")
            has_moved = is_relative or (has_shifted and isinstance(key, PathKey) and key != SIZE)
            return (*path[:depth], ANY, *path[depth + 1 :]) if has_moved else path

        self._rewrite_paths(renumbered)

    def _rewrite_paths(self, rewrite: Callable[[Path], Path]) -> None:
        facts = self.facts
        if facts.aliases or facts.stale:
            aliases = (Alias(rewrite(one), rewrite(other), link) for one, other, link in facts.aliases)
            stale = ((rewrite(path), doubt) for path, doubt in facts.stale)
            self.facts = Facts(frozenset(aliases), frozenset(stale), facts.unequal)
