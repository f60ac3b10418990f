"""Patching of references to locks, clocks and functions that bypass the scheduler, that were captured before a run.

The garbage collector finds them in modules, default arguments, closures, dicts, classes, instances, static
methods and partials.
"""

import gc
import sys
import types
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from functools import partial
from threading import Thread
from typing import Any, cast

type TargetMap = dict[int, Any]
"""The objects to patch and their bound methods, keyed by `id`."""
type ReferenceCounts = dict[int, tuple[int, int]]
"""For each object's `id`: its total reference count, and the references from cached referrers."""
SIMULATION_PACKAGE = __name__.rpartition(".")[0]
FULL_SCAN_THRESHOLD = 200
"""From this many targets on, scanning every object is faster than `gc.get_referrers`."""
UNPATCHED_TYPES = (tuple, list, set, type, types.FrameType, types.ModuleType, types.BuiltinFunctionType, Thread)
"""Referrers that are never patched. A list may be under construction, and a thread needs its real locks to exit."""


@dataclass(frozen=True)
class PatchSite:
    """A location that holds a reference to `target` or to one of its bound methods."""

    assign: Callable[[Any], None]
    original: Any
    target: Any

    @property
    def method_name(self) -> str:
        """The name of the bound method stored here, or "" if the site holds the target itself."""
        return "" if self.original is self.target else self.original.__name__

    def patch(self, replacements: Mapping[Any, Any]) -> None:
        """Store the target's replacement, or the corresponding method of the replacement."""
        replacement = replacements[self.target]
        self.assign(getattr(replacement, self.method_name) if self.method_name else replacement)

    def restore(self) -> None:
        self.assign(self.original)


@contextmanager
def unfrozen_gc() -> Iterator[None]:
    """Temporarily undo `gc.freeze()`, so that the garbage collector can enumerate frozen objects too."""
    is_frozen = gc.get_freeze_count() > 0
    if is_frozen:
        gc.unfreeze()
    try:
        yield
    finally:
        if is_frozen:
            gc.freeze()


class ReferrerCache:
    """A cache of referrers that spares most tests a slow scan of the heap.

    A target has no new referrers if its total reference count and its count from the cached referrers are unchanged.
    Referrers are never released, because a resource leaked by one test would then be finalized during another.
    """

    def __init__(self) -> None:
        # These are lists because dicts would be found as patch sites.
        self._targets: list[Any] = []
        self._referrers: list[Any] = []
        self._counts: ReferenceCounts = {}
        self._current: ReferenceCounts = {}

    def find(self, targets: Sequence[Any]) -> list[Any]:
        """Return the cached referrers, plus those of every target whose reference counts have changed."""
        cached = _count_references(self._referrers, {id(obj) for obj in self._targets})
        self._current = {id(obj): (sys.getrefcount(obj), cached[id(obj)]) for obj in targets}
        # Every instance refers to its type, so types are always rescanned.
        stale = [obj for obj in targets if self._counts.get(id(obj)) != self._current[id(obj)] or isinstance(obj, type)]
        return list({id(obj): obj for obj in [*self._referrers, *_find_referrers(stale)]}.values())

    def update(self, targets: Sequence[Any], referrers: Sequence[Any]) -> None:
        """Record the complete list of referrers that was just found for `targets`."""
        cached_ids = {id(obj) for obj in self._referrers}
        uncached = [obj for obj in referrers if id(obj) not in cached_ids]
        if not self._targets or len(uncached) > FULL_SCAN_THRESHOLD:
            self._targets += targets
            self._referrers += uncached
        else:
            uncached_counts = _count_references(uncached, self._current)
            self._counts |= {key: count for key, count in self._current.items() if not uncached_counts[key]}


def _count_references(referrers: Iterable[Any], target_ids: Collection[int]) -> Counter[int]:
    """Count the references from `referrers` to each of the target IDs."""
    return Counter(key for obj in referrers for key in map(id, gc.get_referents(obj)) if key in target_ids)


def _find_referrers(targets: Sequence[Any]) -> list[Any]:
    """Find the referrers of `targets`. Long lists bypass `gc.get_referrers`, which costs targets times references."""
    if not targets:
        return []
    if len(targets) < FULL_SCAN_THRESHOLD:
        return gc.get_referrers(*targets)
    has_no_target = {id(obj) for obj in targets}.isdisjoint
    return [obj for obj in gc.get_objects() if not has_no_target(map(id, gc.get_referents(obj)))]


class PatchSiteFinder:
    """A finder of the patch sites for one group of targets, with referrer caches that persist across tests."""

    def __init__(self) -> None:
        self._direct, self._indirect = ReferrerCache(), ReferrerCache()

    def find(self, targets: Sequence[Any], excluded: Sequence[Any] = ()) -> list[PatchSite]:
        """Return every patch site of `targets`, except those inside the `excluded` objects."""
        by_id: TargetMap = {id(target): target for target in targets}
        referrers = self._direct.find(targets)
        # Each access to a method such as `lock.acquire` creates a new bound method object.
        methods = [obj for obj in referrers if isinstance(obj, types.BuiltinMethodType) and id(obj.__self__) in by_id]
        methods = [obj for obj in methods if obj.__name__ != "__new__"]
        non_type_ids = {id(obj) for obj in targets if not isinstance(obj, type)}
        # Types occur in many tuples but rarely in default arguments. A tuple of all targets comes from this search.
        tuples = [obj for obj in referrers if type(obj) is tuple and not non_type_ids.isdisjoint(map(id, obj))]
        tuples = [obj for obj in tuples if len(obj) != len(targets)]
        carriers = [*methods, *tuples]
        outer = self._indirect.find(carriers)
        by_id |= {id(obj): obj for obj in methods}
        ignored = {id(obj) for obj in (by_id, *excluded)}

        def collect_sites(referrers: Sequence[Any]) -> tuple[list[PatchSite], list[Any]]:
            """Return the patch sites in `referrers`, and the referrers that contain one."""
            sites, owners = list[PatchSite](), list[Any]()
            for referrer in referrers:
                # Every instance refers to its type, which is not a patch site.
                if id(referrer) in ignored or id(type(referrer)) in by_id or isinstance(referrer, UNPATCHED_TYPES):
                    continue
                if new_sites := list(_sites_in_object(referrer, by_id)):
                    # An instance refers to its attributes directly until its `__dict__` is first accessed.
                    aliases = [referrer, getattr(referrer, "__dict__", referrer)]
                    ignored.update(map(id, aliases))
                    sites += new_sites
                    owners += aliases
            return sites, owners

        (direct, referrers), (indirect, outer) = collect_sites(referrers), collect_sites(outer)
        self._direct.update(targets, carriers + referrers)
        self._indirect.update(carriers, outer)
        return direct + indirect


SITE_FINDER = PatchSiteFinder()


@contextmanager
def patch_references(replacements: dict[Any, Any]) -> Iterator[None]:
    """Replace the references to each key of `replacements` by its value during this block, then empty the dict."""
    functions = [fn for fn in replacements.values() if isinstance(fn, types.FunctionType)]
    excluded = [vars(fn) for fn in functions] + [cell for fn in functions for cell in fn.__closure__ or ()]
    with unfrozen_gc():
        sites = SITE_FINDER.find(list(replacements), excluded)
    # A method such as `Lock.__subclasshook__` belongs to the real type.
    sites = [site for site in sites if not site.method_name]
    sizes = {id(module): len(getattr(module, "__dict__", ())) for module in list(sys.modules.values())}
    try:
        for site in sites:
            site.patch(replacements)
        yield
    finally:
        for site in sites:
            site.restore()
        _unpatch_changed_modules({id(replacement): real for real, replacement in replacements.items()}, sizes)
        # A traceback can keep this frame alive, and the next test searches for references to these functions.
        sites.clear()
        replacements.clear()


def _unpatch_changed_modules(originals: Mapping[int, Any], sizes: Mapping[int, int]) -> None:
    """Restore the originals in modules that are new, or whose number of globals differs from `sizes`."""
    for module_name, module in list(sys.modules.items()):
        namespace = getattr(module, "__dict__", {})
        if sizes.get(id(module)) == len(namespace) or module_name.startswith(SIMULATION_PACKAGE):
            continue
        for name, value in list(namespace.items()):
            if id(value) in originals:
                namespace[name] = originals[id(value)]


def _make_site(assign: Callable[[Any], None], value: Any, targets: TargetMap) -> PatchSite:
    owner = getattr(value, "__self__", None)
    is_method = isinstance(value, types.BuiltinMethodType) and id(owner) in targets
    return PatchSite(assign, value, owner if is_method else value)


def _sites_in_defaults(function: types.FunctionType, targets: TargetMap) -> Iterator[PatchSite]:
    original = function.__defaults__ or ()

    def assign(index: int, value: Any) -> None:
        defaults = function.__defaults__ or ()
        updated = (*defaults[:index], value, *defaults[index + 1 :])
        function.__defaults__ = original if [*map(id, updated)] == [*map(id, original)] else updated

    for index, value in enumerate(original):
        if id(value) in targets:
            yield _make_site(partial(assign, index), value, targets)


def _sites_in_object(holder: Any, targets: TargetMap) -> Iterator[PatchSite]:
    if isinstance(holder, dict):
        module = str(holder.get("__name__")) if "__spec__" in holder else ""
        # This package needs the real functions.
        if module.startswith(SIMULATION_PACKAGE):
            return
        for key, value in list(holder.items()):
            if id(value) in targets:
                owner = _owning_class(holder, key)
                assign = (
                    partial(holder.__setitem__, key) if owner is None else partial(_set_class_attr, owner, key, value)
                )
                yield _make_site(assign, value, targets)
    elif isinstance(holder, types.FunctionType):
        yield from _sites_in_defaults(holder, targets)
    elif isinstance(holder, types.CellType):
        if id(holder.cell_contents) in targets:
            yield _make_site(partial(setattr, holder, "cell_contents"), holder.cell_contents, targets)
    elif isinstance(holder, staticmethod):
        if id(holder.__func__) in targets:
            yield _make_site(partial(staticmethod.__init__, holder), holder.__func__, targets)
    elif not type(holder).__module__.startswith(SIMULATION_PACKAGE):
        if isinstance(holder, partial) and id(holder.func) in targets:
            yield _make_site(partial(_set_partial_function, holder), holder.func, targets)
        yield from _sites_in_object(getattr(holder, "__dict__", {}), targets)
        for name, slot in _slot_descriptors(type(holder)):
            value = getattr(holder, name, None)
            if id(value) in targets:
                with suppress(AttributeError, TypeError):
                    # Skip read-only slots.
                    slot.__set__(holder, value)
                    yield _make_site(partial(slot.__set__, holder), value, targets)


def _set_partial_function(holder: Any, function: Any) -> None:
    """Set the read-only `func` of a partial. Its arguments stay, because a call in progress borrows their tuple."""
    if callable(function):
        vars(partial)["__setstate__"](holder, (function, holder.args, holder.keywords, vars(holder)))


def _set_class_attr(owner: type, name: str, original: Any, value: Any) -> None:
    """Set a class attribute. A function becomes a static method if it replaces a C function, which does not bind."""
    is_static = isinstance(value, types.FunctionType) and not isinstance(original, types.FunctionType)
    setattr(owner, name, staticmethod(value) if is_static else value)


def _slot_descriptors(cls: type) -> Iterator[tuple[str, types.MemberDescriptorType]]:
    for base in cls.__mro__:
        for name, slot in vars(base).items():
            if isinstance(slot, types.MemberDescriptorType):
                yield name, slot


def _owning_class(namespace: dict[str, Any], name: str) -> type | None:
    """Return the class whose `__dict__` is `namespace`, if any. Only `setattr` invalidates its attribute cache."""
    if "__module__" not in namespace:
        return None

    def owner_among(objects: Iterable[Any]) -> type | None:
        return next((obj for obj in objects if isinstance(obj, type) and vars(obj).get(name) is namespace[name]), None)

    # Most classes are globals of their module. `selectors` has several that refer to patched functions.
    module = sys.modules.get(str(namespace["__module__"]))
    for obj in list(getattr(module, "__dict__", {}).values()):
        if issubclass(type(obj), type) and any(referent is namespace for referent in gc.get_referents(obj)):
            return cast(type, obj)
    # Built-in descriptors name their class, which is much faster than a heap scan. Most subclasses have none.
    owner = owner_among(getattr(obj, "__objclass__", None) for obj in namespace.values())
    return owner_among(gc.get_referrers(namespace)) if owner is None else owner
