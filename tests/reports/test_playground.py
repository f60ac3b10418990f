"""Quorate in the browser: the answers natively, and the page as its reader has it, which `make playground` must have
built."""

import functools
import gzip
import http.server
import re
import threading
from pathlib import Path

import pytest
from in_browser import variant_text
from playwright.sync_api import expect

from quorate.language.loading.finder import find_model, shipped_models, variants
from quorate_reports.cli.starter_models import starter
from quorate_reports.playground import Playground

JOBS = starter("queue").decode()
REPAIRED = JOBS.replace("require(self.busy[w])", "require(self.busy[w] and self.job != Job.DONE)")
MISTAKEN = JOBS.replace("self.charges += 1", "self.charge += 1")
SITE = Path(__file__).parents[2] / "build" / "playground"
WIRE = 8_000_000
"""The most bytes before the first answer."""


@pytest.fixture(autouse=True)
def folder(tmp_path, monkeypatch):
    """The model is written into the working folder."""
    monkeypatch.chdir(tmp_path)


def ask(what, model, *more):
    """An answer, and its text."""
    answer = getattr(Playground(), what)(model, 80, *more, lambda _: None)
    return answer, "\n".join("".join(text for text, _ in pieces) for pieces in answer["lines"]) + "\n"


@pytest.mark.parametrize("model", [JOBS, REPAIRED, MISTAKEN])
def test_the_text_is_that_of_the_command(model, quorate):
    """Only what speaks of files and of other commands is left out."""
    _, text = ask("checked", model)
    shown = quorate("check", "model.py", "--no-z3")
    time = re.compile(r"<?[0-9.]+ m?s$", re.MULTILINE)
    assert time.sub("", shown.out + shown.err).startswith(time.sub("", text))


def test_a_failure_has_a_drawing_and_a_mistake_its_line():
    failing, holding, mistaken = (ask("checked", model)[0] for model in (JOBS, REPAIRED, MISTAKEN))
    assert [bool(answer["drawing"]) for answer in (failing, holding, mistaken)] == [True, False, False]
    line = MISTAKEN.splitlines().index("        self.charge += 1") + 1
    assert [answer["wrong"] for answer in (failing, holding, mistaken)] == [[], [], [line]]


def test_of_several_models_none_is_chosen():
    _, text = ask("checked", JOBS + "\n\nclass Other(JobQueue):\n    pass\n")
    assert "JobQueue and Other" in text


def test_no_traceback_reaches_the_page(monkeypatch):
    monkeypatch.setattr("quorate.check", None)
    _, text = ask("checked", JOBS)
    assert text.startswith("internal error: TypeError")


@pytest.mark.slow
def test_a_proof_is_that_of_the_command(quorate):
    answer, text = ask("proved", REPAIRED)
    shown = quorate("prove", "model.py").out
    # a time of three digits makes its column wider
    took = re.compile(r" +(\d+ ms|[\d.]+ s)?")
    assert took.sub(" ", shown).startswith(took.sub(" ", text))
    assert (answer["drawing"] != "") == ("breaks it" in text)


def test_a_walk_leads_to_the_failure_that_was_found():
    playground = Playground()
    playground.checked(JOBS, 80, lambda _: None)
    start = playground.walked(JOBS, 80, "", lambda _: None)["explorer"]
    [path] = set(re.findall(r'class="chip bad" href="/\?path=([\d.]+)"', start))
    assert "charged_once fails here" in playground.walked(JOBS, 80, f"path={path}", lambda _: None)["explorer"]


@pytest.mark.slow
def test_each_broken_variant_can_stand_in_a_file_of_its_own():
    """As the gallery links to them."""
    shown = [one for _, model in shipped_models() for one in variants(model)]
    assert shown
    for variant in shown:
        Path("model.py").write_text(variant_text(variant))
        alone = find_model("model.py")
        assert (alone.__name__, alone.expected) == (variant.__name__, variant.expected)


# -- the page


class Files(http.server.SimpleHTTPRequestHandler):
    """What any web host does."""

    extensions_map = {
        **http.server.SimpleHTTPRequestHandler.extensions_map,
        ".mjs": "text/javascript",
        ".wasm": "application/wasm",
    }

    def log_message(self, *_):
        pass


@pytest.fixture
def address():
    """The address of the page."""
    if not SITE.exists():
        pytest.skip("there is no page: make playground")
    server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), functools.partial(Files, directory=SITE))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    yield f"http://127.0.0.1:{server.server_port}/"
    server.shutdown()
    server.server_close()


@pytest.mark.full
def test_a_reader_finds_the_bug_and_repairs_it(visit, address):
    page = visit(address, viewport={"width": 390, "height": 844})
    # Python starts first, which takes long on a busy machine
    patient = {"timeout": 240_000}

    def check(model):
        page.get_by_label("The model, in Python").fill(model)
        page.get_by_role("button", name="Check").click()
        return page.locator("#lines")

    expect(check(JOBS)).to_contain_text("charged_once fails after 5 steps", **patient)
    expect(page.get_by_role("img")).to_be_visible()
    assert page.evaluate("document.documentElement.scrollWidth") == 390
    expect(check(MISTAKEN)).to_contain_text("charge is not a state variable")
    expect(page.locator("#numbers .bad")).to_have_text(str(MISTAKEN.splitlines().index("        self.charge += 1") + 1))
    check("while True: pass")
    page.get_by_role("button", name="Stop").click()
    expect(check(REPAIRED)).to_contain_text("charged_once holds in all 10 reachable states", **patient)
    expect(page.get_by_role("img")).to_be_hidden()


@pytest.mark.full
def test_a_reader_walks_proves_and_shares(visit, address):
    page = visit(address)
    editor = page.get_by_label("The model, in Python")
    editor.fill("class A:")
    editor.press("Enter")
    editor.press("Tab")
    expect(editor).to_have_value("class A:\n        ")
    editor.fill(REPAIRED)
    page.get_by_role("button", name="Walk").click()
    inside = page.frame_locator("iframe")
    inside.get_by_role("link", name="take(w2)").click(timeout=240_000)
    expect(inside.get_by_role("heading", name="After 1 step")).to_be_visible()
    inside.get_by_text("All variables").click()
    inside.get_by_label("Evaluate here").fill("m.charges + 1")
    inside.get_by_role("button", name="Evaluate").click()
    expect(inside.locator("#answer")).to_have_text("1")
    page.get_by_role("button", name="Back to the model").click()
    page.get_by_role("button", name="Prove").click()
    expect(page.locator("#lines")).to_contain_text("charged_once is not proved", timeout=240_000)
    page.get_by_role("button", name="Share").click()
    expect(page).to_have_url(re.compile("#model="))
    expect(visit(page.url).get_by_label("The model, in Python")).to_have_value(REPAIRED)


@pytest.mark.full
def test_what_a_model_sends_elsewhere_does_not_leave(chromium, address):
    """A model that somebody shared is Python, and could read what is typed later."""
    page = chromium.new_page()
    page.goto(address)
    page.get_by_label("The model, in Python").fill(
        "from js import XMLHttpRequest\n"
        "asked = XMLHttpRequest.new()\n"
        "asked.open('GET', 'https://example.com/', False)\n"
        "asked.send()\n"
    )
    page.get_by_role("button", name="Check").click()
    expect(page.locator("#lines")).to_contain_text("NetworkError", timeout=240_000)
    page.close()


def test_the_first_answer_needs_few_bytes():
    """Archives are packed already; a web host packs the rest."""
    if not SITE.exists():
        pytest.skip("there is no page: make playground")
    files = [path for path in SITE.rglob("*") if path.is_file() and path.name != "z3.zip"]
    assert sum(len(gzip.compress(path.read_bytes(), 6)) for path in files) < WIRE
