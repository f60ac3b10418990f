"""Old resume keys omit the explicit copies of the shipped models, but nothing that changes a model's meaning."""

import pytest

from quorate.analyses.disk_search.old_fingerprints import Format5Fingerprints
from quorate.analyses.disk_search.resume_key import ResumeFingerprinter
from quorate.language.loading.finder import find_model

pytestmark = pytest.mark.never_sampled

MODEL = """\
from quorate import *

class M(Model):
    N = Int(0, 1)
    current_term = Map(N, N, init=0)
    read_acks = Map(N, {entry}, init=())

    @action(i=N)
    def handle_heartbeat_reply(self, i):
        term, acks = self.current_term[i], {value}
        {use}
"""


@pytest.mark.parametrize(
    ("method", "entry", "use", "is_same"),
    [
        (Format5Fingerprints, "Set(N)", "require(len(acks) > term)", True),
        (Format5Fingerprints, "Seq(N, 2)", "require(len(acks) > term)", False),
        (Format5Fingerprints, "Set(N)", "acks.add(term)", False),
        (ResumeFingerprinter, "Set(N)", "require(len(acks) > term)", False),
    ],
)
def test_a_call_is_omitted_only_if_it_is_a_mere_copy(tmp_path, method, entry, use, is_same):
    def fingerprint(name, value):
        (tmp_path / name).write_text(MODEL.format(entry=entry, value=value, use=use))
        model = find_model(str(tmp_path / name))()
        return method(model).fingerprint(model._meta.actions[0].body)

    explicit = fingerprint("explicit.py", "set(self.read_acks[i])")
    assert (explicit == fingerprint("implicit.py", "self.read_acks[i]")) == is_same
