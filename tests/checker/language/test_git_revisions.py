"""A model from a git revision is never the working file, however its path is written."""

import subprocess

import pytest

from quorate.data.errors import LoadError
from quorate.language.loading.git_revisions import open_model

pytestmark = pytest.mark.never_sampled

MODEL = "from quorate import Int, Model\nclass Counter(Model):\n    n = Int(0, {}, init=0)\n"


@pytest.fixture
def edited(tmp_path, monkeypatch):
    real = tmp_path / "real"
    real.mkdir()
    (tmp_path / "link").symlink_to(real)
    (real / "counter.py").write_text(MODEL.format(1))
    (real / "alias.py").symlink_to(real / "counter.py")
    (real / "next").mkdir()
    (real / "next" / "counter.py").write_text(MODEL.format(3))
    (real / "current").symlink_to(".")
    monkeypatch.chdir(tmp_path / "link")
    for command in ("init -q", "add .", "-c user.name=test -c user.email=test@example.com commit -qm old"):
        subprocess.run(["git", *command.split()], check=True)
    (real / "counter.py").write_text(MODEL.format(2))
    (real / "current").unlink()
    (real / "current").symlink_to("next")
    return tmp_path


@pytest.mark.parametrize(
    "path", ["counter.py", "alias.py", "current/counter.py", "../link/counter.py", "{}/link/counter.py"]
)
def test_links_lead_to_the_committed_file(edited, path):
    model = open_model(f"HEAD:{path.format(edited)}")
    assert model()._meta.variables["n"].hi == 1


def test_a_file_outside_the_repository_is_refused(edited):
    (edited / "outside.py").write_text(MODEL.format(2))
    with pytest.raises(LoadError, match="does not exist in git"):
        open_model(f"HEAD:{edited}/outside.py")
