"""The browser playground: its backend run natively, and the page, which `make playground` must build first."""

import functools
import gzip
import http.server
import re
import threading
from contextlib import contextmanager
from pathlib import Path

import pytest
from in_browser import variant_text
from playwright.sync_api import expect

from quorate.language.loading.finder import find_model, find_variants, load_installed_models
from quorate_reports.cli.starter_models import read_starter
from quorate_reports.extensions.playground.playground import Playground

JOBS = read_starter("queue").decode()
REPAIRED = JOBS.replace("require(self.busy[w])", "require(self.busy[w] and self.job != Job.DONE)")
MISTAKEN = JOBS.replace("self.charges += 1", "self.charge += 1")
SITE = Path(__file__).parents[4] / "build" / "playground"
WIRE = 8_000_000
"""The maximum number of bytes downloaded before the first result."""


def ask(what, model, *more):
    """Call the playground method named `what` and return its response and the response's plain text."""
    answer = getattr(Playground(), what)(model, 80, *more, lambda _: None)
    return answer, "\n".join("".join(text for text, _ in pieces) for pieces in answer["lines"]) + "\n"


@pytest.mark.parametrize("model", [JOBS, REPAIRED, MISTAKEN])
def test_check_output_matches_cli(model, quorate):
    """The playground omits only the trailing lines about files and other commands."""
    _, text = ask("check", model)
    cli = quorate("check", "model.py", "--no-z3")
    time = re.compile(r"<?[0-9.]+ m?s$", re.MULTILINE)
    assert time.sub("", cli.out + cli.err).startswith(time.sub("", text))


def test_violation_has_diagram_and_compile_error_has_line_number():
    failing, holding, mistaken = (ask("check", model)[0] for model in (JOBS, REPAIRED, MISTAKEN))
    assert [bool(answer["drawing"]) for answer in (failing, holding, mistaken)] == [True, False, False]
    line = MISTAKEN.splitlines().index("        self.charge += 1") + 1
    assert [answer["wrong"] for answer in (failing, holding, mistaken)] == [[], [], [line]]


def test_multiple_models_are_reported_as_ambiguous():
    _, text = ask("check", JOBS + "\n\nclass Other(JobQueue):\n    pass\n")
    assert "JobQueue and Other" in text


def test_internal_error_is_shown_without_traceback(monkeypatch):
    monkeypatch.setattr("quorate.check", None)
    _, text = ask("check", JOBS)
    assert text.startswith("internal error: TypeError")


@pytest.mark.slow
def test_prove_output_matches_cli(quorate):
    answer, text = ask("prove", REPAIRED)
    cli = quorate("prove", "model.py").out
    # Normalize padding too, because a three-digit time widens its column.
    timing = re.compile(r" +(\d+ ms|[\d.]+ s)?")
    assert timing.sub(" ", cli).startswith(timing.sub(" ", text))
    assert (answer["drawing"] != "") == ("Counterexample to induction" in text)


def test_explorer_links_to_counterexample():
    playground = Playground()
    playground.check(JOBS, 80, lambda _: None)
    start = playground.explore(JOBS, 80, "", lambda _: None)["explorer"]
    [path] = set(re.findall(r'class="chip bad" href="/\?path=([^"]+)"', start))
    assert "charged_once fails here" in playground.explore(JOBS, 80, f"path={path}", lambda _: None)["explorer"]


@pytest.mark.slow
def test_each_buggy_variant_loads_as_standalone_file():
    """The gallery links to the variants in this form."""
    buggy = [variant for _, model in load_installed_models() for variant in find_variants(model)]
    assert buggy
    for variant in buggy:
        Path("model.py").write_text(variant_text(variant))
        loaded = find_model("model.py")
        assert (loaded.__name__, loaded.expected) == (variant.__name__, variant.expected)


# -- browser tests


class Files(http.server.SimpleHTTPRequestHandler):
    """A static file handler with the MIME types of a typical web host."""

    extensions_map = {
        **http.server.SimpleHTTPRequestHandler.extensions_map,
        ".mjs": "text/javascript",
        ".wasm": "application/wasm",
    }

    def log_message(self, *_):
        pass


@contextmanager
def serving(handler):
    """Run a local HTTP server and yield its URL."""
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}/"
        server.shutdown()


@pytest.fixture
def browser(chromium):
    """Only Chromium: these tests are all `full`, but a required stage runs them."""
    return chromium


@pytest.fixture
def address():
    """The URL of a local server for the built playground."""
    if not SITE.exists():
        pytest.skip("there is no page: make playground")
    with serving(functools.partial(Files, directory=SITE)) as url:
        yield url


@pytest.mark.full
def test_user_finds_and_fixes_bug_in_browser(visit, address):
    page = visit(address, viewport={"width": 390, "height": 844})
    # The first check waits for Python to start, which is slow on a busy machine.
    long_wait = {"timeout": 240_000}

    def check(model):
        page.get_by_label("The model, in Python").fill(model)
        page.get_by_role("button", name="Check").click()
        return page.locator("#lines")

    expect(check(JOBS)).to_contain_text("charged_once fails after 5 steps", **long_wait)
    expect(page.get_by_role("img")).to_be_visible()
    assert page.evaluate("document.documentElement.scrollWidth") == 390
    expect(check(MISTAKEN)).to_contain_text("charge is not a state variable")
    expect(page.locator("#numbers .bad")).to_have_text(str(MISTAKEN.splitlines().index("        self.charge += 1") + 1))
    check("while True: pass")
    page.get_by_role("button", name="Stop").click()
    expect(check(REPAIRED)).to_contain_text("charged_once holds in all 10 reachable states", **long_wait)
    expect(page.get_by_role("img")).to_be_hidden()


@pytest.mark.full
def test_user_explores_proves_and_shares_in_browser(visit, address):
    page = visit(address)
    editor = page.get_by_label("The model, in Python")
    editor.fill("class A:")
    editor.press("Enter")
    editor.press("Tab")
    expect(editor).to_have_value("class A:\n        ")
    editor.fill(REPAIRED)
    page.get_by_role("button", name="Explore").click()
    frame = page.frame_locator("iframe")
    frame.get_by_role("link", name="take(w2)").click(timeout=240_000)
    expect(frame.get_by_role("heading", name="After 1 step")).to_be_visible()
    frame.get_by_text("Variables, expressions and properties").click()
    frame.get_by_label("Expression", exact=True).fill("m.charges + 1")
    frame.get_by_role("button", name="Evaluate").click()
    expect(frame.locator("#answer")).to_have_text("1")
    page.get_by_role("button", name="Back to the model").click()
    page.get_by_role("button", name="Prove").click()
    expect(page.locator("#lines")).to_contain_text("charged_once is not proved", timeout=240_000)
    page.get_by_role("button", name="Share").click()
    expect(page).to_have_url(re.compile("#model="))
    expect(visit(page.url).get_by_label("The model, in Python")).to_have_value(REPAIRED)


@pytest.fixture
def other_origin():
    """The URL of a second local server, which allows any origin, and the list of the paths requested from it."""
    requested = []

    class Recorder(Files):
        def do_GET(self):
            requested.append(self.path)
            self.send_response(204)
            self.send_header("Access-Control-Allow-Origin", "*")
            self.end_headers()

    with serving(Recorder) as url:
        yield url, requested


@pytest.mark.full
def test_model_cannot_make_external_requests(chromium, address, other_origin):
    """A shared model is untrusted Python code and could leak what the user types later."""
    url, requested = other_origin
    page = chromium.new_page()
    page.goto(address)
    page.get_by_label("The model, in Python").fill(
        "from js import XMLHttpRequest\n"
        "asked = XMLHttpRequest.new()\n"
        f"asked.open('GET', '{url}', False)\n"
        "asked.send()\n"
    )
    page.get_by_role("button", name="Check").click()
    expect(page.locator("#lines")).to_contain_text("NetworkError", timeout=240_000)
    page.close()
    assert requested == []


@pytest.mark.full
def test_initial_download_is_within_size_budget():
    """Sizes are measured after gzip, because web hosts compress files that are not already archives."""
    if not SITE.exists():
        pytest.skip("there is no page: make playground")
    files = [path for path in SITE.rglob("*") if path.is_file() and path.name != "z3.tgz"]
    assert sum(len(gzip.compress(path.read_bytes(), 6)) for path in files) < WIRE
