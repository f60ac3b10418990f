"""`quorate explore`: the local server, and stepping through a model in a browser."""

import http.server
import os
import re
import signal
import socket
import subprocess
import sys
import threading
import urllib.error
import urllib.request
from collections import Counter
from pathlib import Path
from urllib.parse import urlencode, urlsplit

import pytest
from playwright.sync_api import expect

from quorate import Int, Model, Set, action
from quorate.data.errors import Exit, UsageError
from quorate.language.loading.finder import find_model
from quorate_reports.commands.explore.server import AllowedHosts
from quorate_reports.html.interactive_walk import ModelExplorer, format_path

LOCKS = '''
from quorate import Bool, Bound, Int, Map, Model, Node, Set
from quorate import action, init, invariant, milestone, reachable, require, within


class Lock(Model):
    """Clients look whether the lock is free, and take it a moment later."""
    Client = Node(2)
    most = Bound(1)
    looks = Int(0, most, init=0)
    saw = Map(Client, Bool(), init=False)
    holders = Set(Client, init=set())

    @action(c=Client)
    def look(self, c):
        require(len(self.holders) == 0)
        self.saw[c] = True

    @action(c=Client)
    def take(self, c):
        require(self.saw[c])
        self.holders.add(c)

    @action()
    def count(self):
        within(self.looks < self.most)
        self.looks += 1

    @action()
    def overflow(self):
        require(len(self.holders) == 2)
        self.looks += 2

    @invariant
    def mutual_exclusion(self):
        return len(self.holders) <= 1


class Anywhere(Lock):
    @init(x=Bool())
    def begin(self, x):
        self.saw = {c: x for c in self.Client}


class Named(Lock):
    @milestone("{c} holds the lock")
    def holds(self, c):
        return c in self.holders

    @invariant
    def holders_looked(self):
        return all(self.saw[c] for c in self.Client if self.holds(c))

    @reachable
    def both_looked(self):
        return all(self.saw[c] for c in self.Client)


class Wide(Model):
    x = Int(0, 40, init=0)
    y = Int(0, 10**8, init=0)

    @action(n=Int(0, 40))
    def put(self, n):
        self.x = n
        self.y = (self.y * 41 + n) % 10**8
'''
WITH_NEW_ACTION = LOCKS.replace(
    "    @action(c=Client)\n    def look",
    "    @action()\n    def reset(self):\n        self.looks = 1\n\n    @action(c=Client)\n    def look",
)
DESK = {"width": 1280, "height": 900}
PHONE = {"width": 390, "height": 844}


def started(folder, model, *arguments, source=LOCKS):
    """Start an explorer for a model in `locks.py` and return the process, with its URL as `address`."""
    (folder / "locks.py").write_text(source)
    program = "from quorate_reports.cli.main import main; main()"
    command = [sys.executable, "-c", program, "explore", f"locks.py:{model}", "--port", "0", *arguments]
    environment = {**os.environ, "XDG_CACHE_HOME": str(folder / "cache")}
    process = subprocess.Popen(
        command, cwd=folder, env=environment, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True
    )
    said = process.stdout.readline()
    assert "http://" in said, process.stderr.read()
    process.address = said.split()[-1]
    return process


def ended(process):
    """Send SIGINT and assert that the process exits cleanly."""
    process.send_signal(signal.SIGINT)
    out, err = process.communicate()
    assert (process.returncode, err) == (0, ""), out


@pytest.fixture
def serve(tmp_path):
    """A function that starts an explorer and returns its URL. Teardown stops every explorer."""
    processes = []

    def run(*arguments, **options):
        processes.append(started(tmp_path, *arguments, **options))
        return processes[-1].address

    yield run
    for process in processes:
        ended(process)


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    """The URL of an explorer that tests can share, because requests do not change its state."""
    process = started(tmp_path_factory.mktemp("explorer"), "Lock", "--no-check")
    yield process.address
    ended(process)


@pytest.fixture
def address(server):
    """The URL of the shared explorer, with its model also written to the working directory."""
    Path("locks.py").write_text(LOCKS)
    return server


def get(url, **headers):
    """Send a GET request and return the status and body."""
    request = urllib.request.Request(url, headers={name.replace("_", "-"): value for name, value in headers.items()})
    try:
        with urllib.request.urlopen(request) as answer:
            return answer.status, answer.read().decode()
    except urllib.error.HTTPError as error:
        with error:
            return error.code, error.read().decode()


# -- in a browser
#
# A click returns before the next page has loaded, so use `expect`, which waits, instead of `assert`.


def path_after(*calls):
    """Return the explorer path that takes the given action calls."""
    walker, path = ModelExplorer(find_model("locks.py:Lock")()), ("start",)
    for call in calls:
        state = walker.follow_path(path).last_state
        path = next(choice.path for choice in walker.next(path, state).choices if choice.path and choice.call == call)
    return path


def expect_path(page, path):
    """Wait until the page's URL has the given explorer path."""
    expect(page).to_have_url(re.compile(rf"[?&]path={re.escape(format_path(path))}(&|$)"))


@pytest.mark.slow
def test_path_is_kept_in_url_across_reload_and_back(visit, address):
    page = visit(address)
    page.get_by_role("link", name="look(c2)").click()
    page.get_by_role("link", name="take(c2)").click()
    path = path_after("look(c2)", "take(c2)")
    expect_path(page, path)
    page.get_by_text("Variables, expressions").click()
    for _ in range(2):
        expect(page.locator('tr[data-variable="holders"] td')).to_have_text(re.compile(r"\{c2\}$"))
        expect(page.locator(".trail li")).to_have_count(3)
        page.reload()
    page.get_by_role("link", name="back").click()
    expect_path(page, path[:-1])
    page.keyboard.press("ArrowLeft")
    expect_path(page, path[:1])
    expect(page.locator(".trail li")).to_have_count(1)


@pytest.mark.slow
def test_diagram_and_step_list_grow_with_path(visit, address):
    page = visit(address)
    for length, path in enumerate(("0", "0.0", "0.0.0"), start=1):
        page.goto(f"{address}?path={path}")
        assert page.locator(".drawing [data-row]").count() == page.locator(".trail li").count() == length


@pytest.mark.slow
def test_pruned_failing_and_disabled_steps_are_marked(visit, address):
    def after(*calls):
        return f"{address}?path={format_path(path_after(*calls))}"

    page = visit(after("count()"))
    assert page.locator(".choice.cut").all_inner_texts()[0].split()[0] == "count()"
    # Pruned steps are listed after the enabled ones.
    assert page.locator(".choice").last.get_attribute("class") == "choice cut"
    expect(page.locator("a.choice", has_text="count()")).to_have_count(0)
    page.goto(after("look(c1)", "look(c2)", "take(c1)", "take(c2)"))
    expect(page.locator(".choice.fails")).to_have_count(1)
    wanted = re.compile(r"^look\(c[12]\) needs len\(self.holders\) == 0 \(it is 2\)$")
    expect(page.locator(".refused li")).to_have_text([wanted, wanted])


@pytest.mark.slow
def test_violating_state_is_highlighted_and_explained(visit, address):
    page = visit(f"{address}?path={format_path(path_after('look(c1)', 'look(c2)', 'take(c1)', 'take(c2)'))}")
    expect(page.locator(".moment.bad")).to_have_text(re.compile(r"mutual_exclusion fails here: .* <= 1 \(it is 2\)"))
    expect(page.locator(".drawing .band.bad")).to_have_count(1)
    expect(page.locator(".good")).to_have_count(0)


@pytest.mark.slow
def test_expression_is_reevaluated_after_each_step(visit, address):
    page = visit(address)
    page.get_by_text("Variables, expressions").click()
    page.get_by_label("Expression", exact=True).fill("all(not m.saw[c] for c in m.Client)")
    page.get_by_role("button", name="Evaluate").click()
    expect(page.locator("#answer.plain code")).to_have_text("True")
    page.get_by_role("link", name="look(c1)").click()
    expect(page.locator("#answer.plain code")).to_have_text("False")
    expect_path(page, path_after("look(c1)"))


@pytest.mark.slow
@pytest.mark.parametrize(
    "text",
    ["__import__('os').getcwd()", "m.nothing", "1 +", "m.holders.add(c1)", "open('locks.py')", "1 // 0", "x" * 1001],
)
def test_invalid_expression_shows_error(address, text):
    status, page = get(f"{address}?{urlencode({'path': '0', 'eval': text})}")
    assert status == 200
    assert 'class="answer bad"' in page
    assert 'data-variable="holders"' in page


@pytest.mark.slow
def test_marked_steps_and_link_lead_to_background_counterexample(visit, serve):
    page = visit(serve("Lock"))
    marked_step = page.locator(".choice:has(.badge:not([hidden]))")
    expect(marked_step).to_have_count(1)
    # Following the marked steps must reach the same URL as the link.
    for _ in range(4):
        marked_step.click()
    expect(page.locator(".moment.bad")).to_have_count(1)
    violation_url = page.url
    page.get_by_role("link", name="restart").click()
    page.get_by_role("link", name="mutual_exclusion").click()
    expect(page).to_have_url(violation_url)
    expect(page.locator(".trail li")).to_have_count(5)


@pytest.mark.slow
def test_multiple_initial_states_are_offered_as_choices(visit, serve):
    page = visit(serve("Anywhere", "--no-check"))
    wanted = [f"Initial state {number} saw = {{c1: {saw}, c2: {saw}}}" for number, saw in ((1, False), (2, True))]
    expect(page.locator(".choice")).to_have_text(wanted)
    page.get_by_role("link", name="Initial state 2").click()
    expect(page).to_have_url(re.compile(r"path=start~\w+$"))
    expect(page.locator('tr[data-variable="saw"] td')).to_have_text(["True", "True"])


@pytest.mark.slow
@pytest.mark.parametrize("browser", ["chromium"], indirect=True)
def test_explorer_works_without_javascript(visit, address):
    page = visit(address, java_script_enabled=False)
    page.get_by_role("link", name="look(c1)").click()
    expect(page.locator("h1")).to_have_text("After 1 step")
    page.get_by_text("Variables, expressions").click()
    page.get_by_label("Expression", exact=True).fill("m.looks")
    page.get_by_role("button", name="Evaluate").click()
    expect(page.locator("#answer code")).to_have_text("0")


@pytest.mark.slow
def test_variables_are_filtered_by_name(visit, address):
    page = visit(address)
    page.get_by_text("Variables, expressions").click()
    page.get_by_role("searchbox").fill("hold")
    rows = [row.get_attribute("data-variable") for row in page.locator("tr[data-variable]:visible").all()]
    assert rows == ["holders"]


@pytest.mark.slow
def test_saved_url_shows_same_run_after_model_gains_action(visit, serve):
    page = visit(serve("Lock", "--no-check"))
    page.get_by_role("link", name="look(c2)").click()
    page.get_by_role("link", name="take(c2)").click()
    expect(page.locator("h1")).to_have_text("After 2 steps")
    page.goto(f"{serve('Lock', '--no-check', source=WITH_NEW_ACTION)}?{urlsplit(page.url).query}")
    expect(page.locator("a.choice", has_text="reset()")).to_have_count(1)
    expect(page.locator(".trail li")).to_have_text(["start", "look(c2)", "take(c2)"])


@pytest.mark.slow
def test_url_with_positions_opens_and_links_to_named_steps(visit, address):
    page = visit(f"{address}?path=0.1.2")
    expect(page.locator(".trail li")).to_have_text(["start", "look(c2)", "take(c2)"])
    page.locator("#positional a").click()
    expect_path(page, ("start", "look(c2)", "take(c2)"))
    expect(page.locator("#positional")).to_have_count(0)


@pytest.mark.slow
def test_page_says_that_model_file_was_edited(visit, serve, tmp_path):
    address = serve("Lock", "--no-check")
    page = visit(address)
    expect(page.locator("#edited")).to_have_count(0)
    # The added lines move the guards that the page quotes.
    (tmp_path / "locks.py").write_text(WITH_NEW_ACTION)
    page.get_by_role("link", name="look(c1)").click()
    expect(page.locator("#edited")).to_contain_text("locks.py changed")
    expect(page.locator(".refused li")).to_have_text([re.compile(r"take\(c2\) needs self.saw"), re.compile("overflow")])
    status, text = get(f"{address}?path=start.reset")
    assert status == 404
    assert 'id="edited"' in text


@pytest.mark.slow
@pytest.mark.parametrize("size", [DESK, PHONE], ids=["desk", "phone"])
def test_step_keeps_scroll_position_and_panels_and_shows_its_result(visit, serve, size):
    page = visit(f"{serve('Wide', '--no-check')}?path=start{'.put(1)' * 30}", viewport=size)
    page.get_by_text("Go back to a step").click()
    step = page.locator("a.choice", has_text="put(30)")
    step.evaluate("link => link.scrollIntoView({ block: 'center', behavior: 'instant' })")
    top = page.evaluate("scrollY")
    assert top > 0
    step.click()
    expect(page.locator("#taken")).to_have_text(re.compile(r"put\(30\).*x = 30"))
    page.wait_for_load_state()
    assert page.evaluate("scrollY") == pytest.approx(top, abs=1)
    expect(page.locator("#taken")).to_be_in_viewport(ratio=1)
    expect(page.locator("#trail")).to_have_attribute("open", "")
    expect(page.locator("#variables")).not_to_have_attribute("open", "")
    page.evaluate("scrollTo({ top: 0, behavior: 'instant' })")
    expect(page.locator('.drawing [data-row="31"]')).to_be_in_viewport()


CROWD = """
from quorate import Int, Map, Model, Node, action


class Crowd(Model):
    Member = Node(8)
    tickets_drawn = Map(Member, Int(0, 1), init=0)

    @action(m=Member)
    def draw_a_ticket(self, m):
        self.tickets_drawn[m] = 1 - self.tickets_drawn[m]
"""


@pytest.fixture(scope="module")
def crowd(tmp_path_factory):
    """The URL of the tenth step in a diagram that is wider than any figure. That step is on the last lane."""
    process = started(tmp_path_factory.mktemp("crowd"), "Crowd", "--no-check", source=CROWD)
    steps = (f".draw_a_ticket(m{number})" for number in (1, 1, *range(1, 9)))
    yield f"{process.address}?path=start{''.join(steps)}"
    ended(process)


@pytest.mark.slow
@pytest.mark.parametrize("size", [DESK, PHONE], ids=["desk", "phone"])
def test_jump_shows_the_state_and_its_enabled_steps(visit, crowd, size):
    """Regression: a jump kept the scroll position, which could be beyond the end of the new page."""
    page = visit(crowd, viewport=size)
    for summary in ("Variables, expressions", "Go back to a step"):
        page.get_by_text(summary).click()
    for link, heading in ((".trail a >> nth=8", "After 8 steps"), ("text=restart", "Initial state")):
        page.evaluate("scrollTo({ top: document.body.scrollHeight, behavior: 'instant' })")
        assert page.evaluate("scrollY") > 0
        page.locator(link).click()
        expect(page.locator("h1")).to_have_text(heading)
        page.wait_for_load_state()
        assert page.evaluate("scrollY") == 0
        expect(page.locator(".drawing")).to_be_in_viewport(ratio=1)
        expect(page.locator("a.choice").first).to_be_in_viewport(ratio=1)


@pytest.mark.slow
@pytest.mark.parametrize("size", [DESK, PHONE], ids=["desk", "phone"])
def test_wide_diagram_is_legible_and_shows_the_latest_step(visit, crowd, size):
    page = visit(crowd, viewport=size)
    label = page.locator('[data-row="10"] text.step').first
    assert label.evaluate("e => parseFloat(getComputedStyle(e).fontSize) * e.getScreenCTM().a") >= 11
    expect(label).to_be_in_viewport(ratio=0.99)
    assert page.evaluate("document.documentElement.scrollWidth") <= size["width"]


@pytest.mark.slow
def test_step_shows_milestones_without_violation(visit, serve):
    page = visit(f"{serve('Named', '--no-check')}?path=start.look(c1)")
    expect(page.locator("#milestones")).to_have_count(0)
    page.get_by_role("link", name="look(c2)").click()
    page.get_by_role("link", name="take(c2)").click()
    expect(page.locator("#milestones span")).to_have_text(["◆ c2 holds the lock", "◆ both_looked"])


@pytest.mark.slow
def test_steps_that_change_nothing_are_folded(visit, address):
    page = visit(f"{address}?path=start.look(c1)")
    expect(page.locator("a.choice:visible code")).to_have_text(["look(c2)", "take(c1)", "count()"])
    page.get_by_text("1 step changes nothing").click()
    expect(page.locator("#idle a.choice:visible code")).to_have_text(["look(c1)"])


@pytest.mark.slow
def test_background_check_stops_at_max_memory(visit, serve):
    page = visit(serve("Wide", "--max-memory", "2MB"))
    expect(page.locator(".beside")).to_contain_text("memory limit of 2,000,000 bytes", timeout=60_000)


def test_page_has_no_horizontal_overflow(visit, address):
    page = visit(f"{address}?path=0.0.2&eval=m.saw")
    for size in (DESK, PHONE):
        page.set_viewport_size(size)
        assert page.evaluate("document.documentElement.scrollWidth") <= size["width"]


# -- rejected requests


@pytest.mark.slow
@pytest.mark.parametrize("asked", ["sum(range(1 << 40))", "sorted(range(1 << 40))"])
def test_expensive_expression_does_not_hang_server(address, asked):
    """Regression: any page could link to such a URL and hang the server in an uninterruptible builtin."""
    assert get(f"{address}?{urlencode({'eval': asked})}", Sec_Fetch_Site="none")[0] in (200, 503)
    assert get(address)[0] == 200


def test_foreign_hosts_and_origins_are_forbidden(address):
    assert get(address)[0] == 200
    assert get(address, Origin=address.rstrip("/"))[0] == 200
    for headers in (
        {"Host": "quorate.example"},
        {"Host": f"quorate.example:{urlsplit(address).port}"},
        {"Host": ""},
        {"Origin": "http://quorate.example"},
        {"Origin": "null"},
        {"Origin": "https://" + address.split("//")[1].rstrip("/")},
        {"Sec_Fetch_Site": "cross-site", "Sec_Fetch_Mode": "no-cors"},
        {"Sec_Fetch_Site": "cross-site", "Sec_Fetch_Mode": "navigate", "Sec_Fetch_Dest": "iframe"},
        {"Sec_Fetch_Site": "same-site", "Sec_Fetch_Mode": "cors"},
    ):
        assert get(address, **headers)[0] == 403, headers


def test_cross_site_navigation_is_allowed(address):
    headers = {"Sec_Fetch_Site": "cross-site", "Sec_Fetch_Mode": "navigate", "Sec_Fetch_Dest": "document"}
    assert get(address, **headers)[0] == 200


class Other(http.server.BaseHTTPRequestHandler):
    """A one-page server that provides a second origin."""

    def do_GET(self):
        self.send_response(200)
        self.end_headers()
        self.wfile.write(b"<!doctype html><title>other</title>")

    def log_message(self, *_):
        pass


def test_cross_origin_fetch_is_blocked(chromium, address):
    context = chromium.new_context()
    page = context.new_page()
    with http.server.HTTPServer(("127.0.0.1", 0), Other) as other:
        thread = threading.Thread(target=other.handle_request)
        thread.start()
        page.goto(f"http://127.0.0.1:{other.server_port}/")
        thread.join()
    # The page must not even receive an opaque response.
    script = f"fetch({address!r}, {{ mode: 'no-cors' }}).then(() => 'answered', () => 'refused')"
    assert page.evaluate(script) == "refused"
    context.close()


@pytest.mark.parametrize(
    "path", ["1", "0.99", "x", "-1", "0..1", "0." * 2000 + "0", "٣", "9" * 20, "start.take(c1)", "start.0"]
)
def test_invalid_path_returns_404(address, path):
    status, text = get(f"{address}?{urlencode({'path': path})}")
    assert status == 404
    assert 'id="refused"' in text


def test_post_and_unknown_routes_are_rejected(address):
    request = urllib.request.Request(address, data=b"path=0", method="POST")
    with pytest.raises(urllib.error.HTTPError) as refused:
        urllib.request.urlopen(request)
    with refused.value:
        assert refused.value.code == 405
    assert get(f"{address}nothing")[0] == 404


def test_headers_forbid_caching_framing_and_sniffing(address):
    with urllib.request.urlopen(address) as answer:
        headers = answer.headers
    assert headers["Cache-Control"] == "no-store"
    assert headers["Content-Security-Policy"] == "frame-ancestors 'none'"
    assert headers["X-Content-Type-Options"] == "nosniff"
    assert headers["Server"] is None


def test_allowed_host_names_depend_on_bind_address():
    here = AllowedHosts.for_listener("127.0.0.1", "127.0.0.1")
    # Any port is accepted, because port forwarding changes it.
    assert [here.allows(name) for name in ("127.0.0.1:8765", "LOCALHOST:9000", "[::1]:8765", "127.0.0.1")] == [True] * 4
    assert [here.allows(name) for name in ("10.0.0.1:8765", "evil.example:8765", "", ":8765")] == [False] * 4
    everywhere = AllowedHosts.for_listener("0.0.0.0", "0.0.0.0")
    assert [everywhere.allows(name) for name in ("10.0.0.1", "10.0.0.1:80", "[fe80::1]")] == [True] * 3
    assert not everywhere.allows("evil.example")


# -- the command


def test_port_in_use_is_usage_error(quorate, models):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        outcome = quorate("explore", f"{models}:Counter", "--port", taken.getsockname()[1])
    assert outcome.code == Exit.USAGE
    assert outcome.out == ""


@pytest.mark.parametrize(
    ("arguments", "code"),
    [
        (("counters.py:Counter", "-p", "limit=1..2"), Exit.USAGE),
        (("counters.py:Counter", "-p", "limit=99"), Exit.PARAMETER),
        (("counters.py:Counter", "--host", "no.such.host.invalid"), Exit.USAGE),
        (("counters.py:Counter", "--port", "65536"), Exit.USAGE),
        (("counters.py:Counter", "--max-time", "soon"), Exit.USAGE),
        (("counters.py:Counter", "--max-memory", "lots"), Exit.USAGE),
        (("counters.py:Nothing",), Exit.LOAD),
    ],
)
def test_invalid_explore_arguments_are_rejected(quorate, models, arguments, code):
    assert quorate("explore", *arguments).code == code


@pytest.mark.slow
def test_ctrl_c_during_startup_exits_cleanly(tmp_path):
    # The URL is printed before the server starts, while the background check is running.
    ended(started(tmp_path, "Lock"))


# -- following paths


def test_path_indices_follow_native_transition_order(models):
    walker = ModelExplorer(find_model(f"{models}:Unsafe")())
    run = walker.follow_path(walker.parse_path("0.0.0"))
    assert [state.x for state in run.states] == [0, 1, 2]
    assert walker.find_path(walker.trace(run)) == ("start", "count", "count")
    with pytest.raises(UsageError):
        walker.parse_path("0.0.0.0.0")
    assert Counter(step.action for step in run.steps) == {"count": 2}


def test_outcomes_of_one_call_keep_their_names_when_another_is_added():
    def outcomes(values):
        class Dice(Model):
            faces = Set(Int(0, 3), init=values)
            x = Int(0, 3, init=0)

            @action()
            def roll(self):
                self.x = next(iter(self.faces))

        walker = ModelExplorer(Dice())
        return {name: step.state.x for name, step in walker.transitions(walker.initial_states[0])}

    two, three = outcomes({2, 3}), outcomes({1, 2, 3})
    assert sorted(three.values()) == [1, 2, 3]
    assert two == {name: x for name, x in three.items() if x != 1}
    # Users save these names, so they must not change between releases.
    assert two["roll~7331dce3"] == 2
    assert outcomes({2}).keys().isdisjoint(three)


def test_counterexample_round_trips_through_path():
    import quorate as library

    Path("locks.py").write_text(LOCKS)
    model = find_model("locks.py:Lock")()
    trace = library.check(model).verdict.trace
    walker = ModelExplorer(model)
    path = walker.find_path(trace)
    assert [state.to_data() for state in walker.follow_path(path).states] == [step.state for step in trace.steps]
