"""Repair of models that use `Version`. Regression: `require(self._given_Ver == 1)` was proposed, which reads Quorate's
internal version counter."""

import pytest

from quorate.extensions.repair.repair import mend
from quorate.language.loading.finder import find_model

CACHE = """\
from quorate import Map, Model, Node, Var, Version, invariant, process


class Cache(Model):
    Reader = Node(2)
    Ver = Version(6)
    row = Var(Ver, init=0)
    cached = Var(Ver | None, init=None)
    read = Map(Reader, Ver | None, init=None)

    @process(r=Reader)
    def get(self, r):
        while True:
            yield "look"
            if self.cached is None:
                yield "load"
                self.read[r] = self.row
                yield "fill"
                self.cached = self.read[r]
                self.read[r] = None

    @process
    def write(self):
        while True:
            yield "update"
            self.row = self.Ver.new()
            yield "invalidate"
            self.cached = None

    @invariant
    def is_new(self):
        return self.cached is None or self.cached == self.row or self.write == "invalidate"
"""


@pytest.mark.slow
def test_repairs_do_not_use_internal_version_variables(tmp_path):
    file = tmp_path / "cache.py"
    file.write_text(CACHE)
    changes = mend(find_model(str(file))).changes
    after = [change.files[0].after() for change in changes]
    assert any("require(self.read[r] == self.row)" in text for text in after)
    assert not any("_given" in text for text in after)
