"""The HTML report of `check` in a browser: navigation, keyboard access, small screens, and dark mode."""

import json
import re
import shlex
from dataclasses import replace
from pathlib import Path

import pytest
from playwright.sync_api import expect

from quorate import Bool, Message, Model, Network, Node
from quorate.data.reasons.coverage_warnings import ConstantVariable
from quorate.data.trace import StepData
from quorate.data.verdict import Violated
from quorate_reports.commands.check.html import check_to_html

PHONE = {"width": 390, "height": 844}
SHORT_PHONE = {"width": 390, "height": 720}
DESK = {"width": 1280, "height": 900}
LAST = 3
# Playwright can neither disable scripts nor emulate media in an unpatched Firefox.
chromium_only = pytest.mark.parametrize("browser", ["chromium"], indirect=True)


@pytest.fixture
def report(tmp_path, violated):
    """The URL of a report with a three-step counterexample."""
    return saved(tmp_path, violated)


def saved(folder, result, model=None):
    path = folder / "out.html"
    path.write_text(check_to_html(result, reproduce="quorate check raft", model=model))
    return path.as_uri()


@pytest.fixture
def loop_report(tmp_path, violated, lasso):
    """The URL of a report with a lasso counterexample."""
    return saved(tmp_path, replace(violated, verdict=Violated(lasso), properties=()))


def shown(page):
    """Return the indices of the visible steps."""
    return [int(step.get_attribute("data-index")) for step in page.locator("li.step").all() if step.is_visible()]


def variables(page):
    """Return the names of the variables that are visible in the state table."""
    return [row.get_attribute("data-variable") for row in page.locator("tr[data-variable]").all() if row.is_visible()]


@pytest.mark.slow
def test_report_opens_at_violation_and_steps_with_arrow_keys(visit, report):
    page = visit(report)
    assert shown(page) == [LAST]
    for key, number in (("Left", 2), ("Left", 1), ("Right", 2), ("Left", 1), ("Left", 0), ("Left", 0), ("Right", 1)):
        page.keyboard.press(f"Arrow{key}")
        assert shown(page) == [number]
    for _ in range(LAST):
        page.keyboard.press("ArrowRight")
    assert shown(page) == [LAST]


@pytest.mark.slow
def test_slider_and_buttons_change_step(visit, report):
    page = visit(report)
    slider = page.get_by_role("slider")
    slider.focus()
    page.keyboard.press("Home")
    assert shown(page) == [0]
    page.keyboard.press("ArrowRight")
    assert shown(page) == [1]
    page.get_by_role("button", name="Next step").click()
    assert shown(page) == [2]
    assert slider.input_value() == "2"
    page.get_by_role("button", name="Previous step").click()
    assert shown(page) == [1]


@pytest.mark.slow
def test_url_fragment_tracks_current_step(visit, report):
    page = visit(f"{report}#p=election_safety&s=2")
    assert shown(page) == [2]
    page.keyboard.press("ArrowRight")
    # The browser updates the URL asynchronously.
    expect(page).to_have_url(re.compile("#p=election_safety&s=3$"))
    page.reload()
    assert shown(page) == [3]
    page.evaluate("location.hash = 'p=election_safety&s=1'")
    page.locator('.step[data-index="1"]').wait_for()
    assert shown(page) == [1]


@pytest.mark.slow
def test_invalid_url_fragment_falls_back_to_valid_step(visit, report):
    page = visit(report)
    for fragment, number in {
        "p=nothing&s=2": LAST,
        "s=2": LAST,
        "%": LAST,
        "p=election_safety&s=99": LAST,
        "p=election_safety&s=-3": 0,
    }.items():
        page.goto("about:blank")
        page.goto(f"{report}#{fragment}")
        assert shown(page) == [number], fragment


@pytest.mark.slow
def test_variables_are_filtered_by_name(visit, report, trace):
    page = visit(report)
    assert set(variables(page)) == set(trace.steps[0].state)
    page.get_by_role("searchbox").fill("TERM")
    assert variables(page) == ["term"]
    page.get_by_role("searchbox").fill("role, log")
    assert variables(page) == ["role", "log"]
    # Arrow keys in a text field do not change the step.
    page.keyboard.press("ArrowLeft")
    assert shown(page) == [LAST]
    page.get_by_role("searchbox").fill("")
    page.get_by_role("checkbox", name="changed only").check()
    changed = [name for name, value in trace.steps[-1].state.items() if value != trace.steps[-2].state[name]]
    assert set(variables(page)) == set(changed) != set()


@pytest.mark.slow
def test_copy_button_copies_state_as_json(visit, report, trace):
    page = visit(f"{report}#p=election_safety&s=1", permissions=["clipboard-read", "clipboard-write"])
    page.get_by_role("button", name="Copy").click()
    page.get_by_role("status").get_by_text("copied").wait_for()
    assert json.loads(page.evaluate("navigator.clipboard.readText()")) == trace.steps[1].state


@pytest.mark.slow
def test_changed_values_are_marked(visit, report):
    page = visit(f"{report}#p=election_safety&s=1")
    step = page.locator('.step[data-index="1"]')
    assert step.locator('tr[data-variable="role"] td.changed').all_inner_texts() == ["FOLLOWER CANDIDATE"]
    assert step.locator('tr[data-variable="role"] td').count() == 3


@pytest.mark.slow
def test_diagram_click_selects_and_highlights_step(visit, report):
    page = visit(report)
    rows = page.locator(".drawing [data-row]")
    assert rows.count() == LAST + 1
    rows.nth(1).click(force=True)
    assert shown(page) == [1]
    band = page.locator('.drawing rect[fill="#5b8def"]').bounding_box()
    row = rows.nth(1).bounding_box()
    assert band["y"] <= row["y"]
    assert row["y"] + row["height"] <= band["y"] + band["height"]


@pytest.mark.slow
def test_lasso_navigation_wraps_around_loop(visit, loop_report, lasso):
    page = visit(loop_report)
    first, last = lasso.loop + 1, len(lasso.steps) - 1
    assert shown(page) == [first]
    for _ in range(last - first):
        page.keyboard.press("ArrowRight")
    assert shown(page) == [last]
    page.keyboard.press("ArrowRight")
    assert shown(page) == [first]
    page.keyboard.press("ArrowLeft")
    assert shown(page) == [last]


@pytest.mark.slow
@chromium_only
def test_report_is_readable_without_javascript(visit, report, trace):
    page = visit(report, java_script_enabled=False)
    assert page.locator("li.step:visible").count() == len(trace.steps)
    assert page.locator(".controls:visible, .tools:visible").count() == 0
    assert page.locator(".drawing [data-row]").count() == len(trace.steps)
    assert page.locator(".properties tbody tr:not(.group):visible").count() == 3


@pytest.mark.slow
@pytest.mark.parametrize("result", ["violated", "beside", "stopped", "bounded"])
def test_report_has_no_horizontal_overflow(visit, tmp_path, request, result):
    page = visit(saved(tmp_path, request.getfixturevalue(result)))
    for size in (DESK, PHONE):
        page.set_viewport_size(size)
        assert page.evaluate("document.documentElement.scrollWidth") <= size["width"]


def test_long_names_fit_phone_width(visit, tmp_path, violated, trace):
    word = "an_uncommonly_long_name_" * 8
    state = {word: {"#map": [[word, word], ["s2", [word]]]}, "seen": {"#set": [word, word + "2"]}}
    steps = (StepData(None, {}, state), StepData(word, {word: word}, state))
    wide = replace(trace, property=word, reasons=(word,), steps=steps)
    properties = (replace(violated.properties[0], name=word, doc=word, verdict=Violated(wide)),)
    result = replace(
        violated, model=word, verdict=Violated(wide), properties=properties, suspicions=(ConstantVariable(word),)
    )
    page = visit(saved(tmp_path, result), viewport=PHONE)
    assert page.evaluate("document.documentElement.scrollWidth") <= PHONE["width"]


def long_report(folder, violated, trace, lanes):
    """Return the URL of a report with a long explanation and a 40-step counterexample on `lanes` lanes."""
    names = tuple(f"n{number}" for number in range(lanes))
    steps = [StepData("increment", {}, {"x": number}, node=names[number % lanes]) for number in range(1, 41)]
    start = StepData(None, {}, {"x": 0})
    long = replace(trace, steps=(start, *steps), lanes=names, reasons=("a long reason " * 9,) * 12, decided_by=())
    return saved(folder, replace(violated, verdict=Violated(long), properties=()))


@pytest.mark.slow
@pytest.mark.parametrize("lanes", [2, 9])
def test_diagram_is_not_clipped_on_a_desk_and_a_phone_shows_the_failing_step(visit, tmp_path, violated, trace, lanes):
    page = visit(long_report(tmp_path, violated, trace, lanes), viewport=DESK)
    expect(page.locator(".overview")).to_be_in_viewport()
    page.locator(".sequence > summary").click()
    drawing = page.locator(".drawing")
    expect(drawing).to_be_visible()
    assert drawing.evaluate("e => [e.scrollWidth - e.clientWidth, e.scrollHeight - e.clientHeight]") == [0, 0]
    page.set_viewport_size(PHONE)
    expect(page.locator(".two-columns")).to_have_count(0)
    # The unfolded sequence starts with the failing step.
    page.locator(".sequence").evaluate("e => e.scrollIntoView({behavior: 'instant'})")
    expect(page.locator(".timeline .ends").first).to_be_in_viewport(ratio=1)
    assert page.locator(".timeline").evaluate("e => e.scrollWidth - e.clientWidth") == 0


@pytest.mark.slow
@pytest.mark.parametrize(("size", "row"), [(DESK, '[data-row="{}"]'), (PHONE, '.step[data-index="{}"] h3')])
def test_stepping_keeps_the_current_row_and_the_controls_in_view(visit, tmp_path, violated, trace, size, row):
    page = visit(long_report(tmp_path, violated, trace, 2), viewport=size)
    assert page.evaluate("scrollY") == 0
    page.keyboard.press("ArrowLeft")
    expect(page.locator(row.format(39))).to_be_in_viewport()
    expect(page.get_by_role("slider")).to_be_in_viewport()
    page.get_by_role("slider").press("Home")
    expect(page.locator(row.format(0))).to_be_in_viewport()
    expect(page.locator('.step[data-index="0"] h3')).to_be_in_viewport()


def luminance(colour):
    return sum(map(int, re.findall(r"\d+", colour)[:3])) / 3


@chromium_only
def test_light_and_dark_themes_have_contrast(visit, report):
    page = visit(report)
    colors = "[getComputedStyle(document.body).backgroundColor, getComputedStyle(document.body).color]"
    page.emulate_media(color_scheme="light")
    background, foreground = map(luminance, page.evaluate(colors))
    assert (background > 200, foreground < 60) == (True, True)
    page.emulate_media(color_scheme="dark")
    background, foreground = map(luminance, page.evaluate(colors))
    assert (background < 60, foreground > 200) == (True, True)


@pytest.mark.slow
def test_controls_are_keyboard_reachable_with_visible_focus(visit, report):
    page = visit(report)
    page.evaluate("document.body.focus()")
    reached = []
    for _ in range(40):
        page.keyboard.press("Tab")
        focused = page.evaluate(
            "(() => { const e = document.activeElement; return e === document.body ? null : "
            "[e.tagName, e.type || '', getComputedStyle(e).outlineStyle]; })()"
        )
        if focused is None:
            break
        reached.append(tuple(focused))
    kinds = [(tag, kind) for tag, kind, _ in reached]
    for wanted in (("INPUT", "range"), ("INPUT", "search"), ("INPUT", "checkbox"), ("BUTTON", "button"), ("A", "")):
        assert wanted in kinds
    assert {outline for _, _, outline in reached} == {"solid"}


def test_controls_have_accessible_names(visit, report):
    page = visit(report)
    nameless = page.evaluate(
        "[...document.querySelectorAll('button, input, select, a, [role=region]')].filter((e) => "
        "!(e.getAttribute('aria-label') || e.getAttribute('aria-labelledby') || e.textContent.trim() || "
        "(e.labels && e.labels.length))).length"
    )
    assert page.locator("button, input").count() > 4
    assert nameless == 0


@pytest.mark.slow
def test_lane_names_stay_in_view_while_the_page_scrolls(visit, report):
    page = visit(report)
    page.set_viewport_size({"width": 1280, "height": 300})
    names = page.locator(".lane-names").first
    page.evaluate("top => scrollBy({top, behavior: 'instant'})", names.bounding_box()["y"] + 60)
    expect(names).to_have_attribute("transform", re.compile(r"translate\(0 [1-9]"))
    assert -1 <= names.bounding_box()["y"] < 60


def checked(quorate, *arguments):
    """Return the URL of the report of a check that finds a violation."""
    outcome = quorate("check", *arguments, "--report", "checked.html")
    assert outcome.out.startswith("✗"), outcome
    assert "-o report.html" not in outcome.out
    return Path("checked.html").resolve().as_uri()


@pytest.mark.slow
def test_phone_shows_a_lost_message_and_where_the_run_stays(visit, quorate):
    page = visit(checked(quorate, "gossip-paper:NeverRetries"), viewport=SHORT_PHONE)
    entries = page.locator(".first .timeline li.entry")
    loss = entries.filter(has_text="lose_network")
    expect(loss).to_be_visible()
    expect(loss).to_have_text(re.compile(r"^\s*\d+\s*lose_network\s+✗ Request\(.*\) to s2 is lost\s*$"))
    expect(entries.filter(has_text=f"(lost in step {loss.get_attribute('data-entry')})")).to_have_count(1)
    expect(entries.filter(has_text="stays here forever")).to_have_count(1)
    expect(entries.last).to_contain_text("stays here forever")
    # The header also has `max_losses=0`, which limits another kind of loss.
    expect(page.locator("header")).to_contain_text("any message may be lost")
    assert quorate("show", "-o", "shown.html").code == 0
    page.goto(Path("shown.html").resolve().as_uri())
    expect(page.locator("header")).to_contain_text("any message may be lost")


@pytest.mark.slow
def test_phone_shows_the_whole_reason_and_then_the_failing_panel(visit, quorate):
    page = visit(checked(quorate, "raft-paper:TruncatesWithoutConflict"), viewport=SHORT_PHONE)
    context = page.locator(".context")
    assert context.evaluate("e => e.scrollHeight - e.clientHeight") == 0
    expect(context).to_be_in_viewport(ratio=1)
    *earlier, failing = page.locator(".first .overview svg").all()
    expect(failing).to_contain_text("after step 11")
    expect(failing).to_be_in_viewport(ratio=0.5)
    tops = [part.bounding_box()["y"] for part in (context, failing, page.locator(".first .edit"), *earlier)]
    assert tops == sorted(tops)
    assert page.evaluate("document.documentElement.scrollWidth") <= SHORT_PHONE["width"]


@pytest.mark.slow
@pytest.mark.parametrize(("size", "lanes"), [(DESK, 2), (DESK, 9), (PHONE, 2)])
@pytest.mark.parametrize("is_scrolled", [False, True])
def test_buttons_stay_under_the_pointer(visit, tmp_path, violated, trace, size, lanes, is_scrolled):
    page = visit(long_report(tmp_path, violated, trace, lanes), viewport=size)
    page.locator(".sequence > summary").click()
    target = page.locator(".tools" if is_scrolled else ".controls")
    target.evaluate("e => e.scrollIntoView({block: 'center', behavior: 'instant'})")
    click_in_place(page, "Previous step", [39, 38, 37, 36])
    click_in_place(page, "Next step", [37, 38, 39, 40])


@pytest.mark.slow
def test_buttons_stay_under_the_pointer_when_the_step_gets_shorter(visit, tmp_path, violated, trace):
    steps = [StepData("add", {}, {"seen": {"#set": [f"value {n}" * 9 for n in range(3 * k)]}}) for k in range(5)]
    growing = replace(trace, steps=(replace(steps[0], action=None), *steps[1:]))
    page = visit(saved(tmp_path, replace(violated, verdict=Violated(growing), properties=())), viewport=DESK)
    page.locator(".controls").evaluate("e => scrollBy({top: e.getBoundingClientRect().top - 30, behavior: 'instant'})")
    assert page.evaluate("scrollY") > 0
    click_in_place(page, "Previous step", [3, 2, 1, 0])


def click_in_place(page, name, expected_steps):
    box = page.get_by_role("button", name=name).bounding_box()
    for number in expected_steps:
        page.mouse.click(box["x"] + box["width"] / 2, box["y"] + box["height"] / 2)
        expect(page.locator(f'.step[data-index="{number}"]')).to_be_visible()
        assert page.get_by_role("button", name=name).bounding_box() == pytest.approx(box, abs=1)


@pytest.mark.slow
def test_check_names_the_command_for_a_page_with_source_lines(visit, quorate, models):
    command = quorate("check", f"{Path(models).resolve()}:Unsafe").out.splitlines()[-1].partition(":  ")[2]
    program, *arguments = shlex.split(command)
    assert (program, quorate(*arguments).code) == ("quorate", 0)
    page = visit(Path(arguments[-1]).resolve().as_uri())
    number = Path(models).read_text().splitlines().index("    def count(self):") + 1
    for _ in range(2):
        expect(page.locator(".source:visible")).to_have_text(f"def count(self): (counters.py:{number})")
        page.keyboard.press("ArrowLeft")
    expect(page.locator(".source:visible")).to_have_count(0)


# Playwright cannot emulate media in an unpatched Firefox, so this swaps the two media types in the style sheet.
APPLY_PRINT_STYLES = """() => {
  for (const { media } of document.styleSheets[0].cssRules) {
    if (media?.mediaText === "print") media.mediaText = "all";
    else if (media?.mediaText.startsWith("screen")) media.mediaText = "not all";
  }
}"""


@pytest.mark.slow
def test_print_has_every_step_of_a_trace_with_an_overview(visit, tmp_path, violated, trace):
    page = visit(long_report(tmp_path, violated, trace, 2), viewport=DESK)
    expect(page.locator(".overview")).to_be_visible()
    assert shown(page) == []
    page.evaluate(APPLY_PRINT_STYLES)
    assert page.locator("li.step").evaluate_all("steps => steps.map((e) => e.checkVisibility())") == [True] * 41
    assert page.locator(".stepper").evaluate("e => e.scrollHeight - e.clientHeight") == 0


@pytest.mark.slow
def test_arrow_keys_step_after_a_click_on_the_checkbox(visit, report):
    page = visit(report)
    page.get_by_role("checkbox", name="changed only").check()
    page.keyboard.press("ArrowLeft")
    assert shown(page) == [LAST - 1]


def table_report(folder, violated, trace, nodes):
    """Return the URL of a report whose state has a log for each of `nodes` servers."""
    logs = {"#map": [[f"s{number}", [{"term": 1, "command": "c1"}]] for number in range(1, nodes + 1)]}
    steps = (StepData(None, {}, {"current_log": logs}), StepData("wait", {}, {"current_log": logs}))
    return saved(folder, replace(violated, verdict=Violated(replace(trace, steps=steps, decided_by=())), properties=()))


@pytest.mark.slow
def test_phone_shows_the_state_of_three_servers(visit, tmp_path, violated, trace):
    page = visit(table_report(tmp_path, violated, trace, 3), viewport=PHONE)
    table = page.locator(".step:visible .scroll")
    expect(table.locator("tbody td")).to_have_count(3)
    assert table.evaluate("e => e.scrollWidth - e.clientWidth") == 0


@pytest.mark.slow
@chromium_only
def test_shadow_marks_a_table_that_scrolls(visit, tmp_path, violated, trace):
    def has_shadow(nodes):
        page = visit(table_report(tmp_path, violated, trace, nodes), viewport=PHONE)
        table = page.locator(".step:visible .scroll")
        table.scroll_into_view_if_needed()
        box = table.bounding_box()
        edge = {"x": box["x"] + box["width"] - 5, "y": box["y"] + 35, "width": 2, "height": 2}
        drawn = page.screenshot(clip=edge)
        table.evaluate("e => { e.style.backgroundImage = 'none'; }")
        return drawn != page.screenshot(clip=edge)

    assert (has_shadow(2), has_shadow(6)) == (False, True)


@pytest.mark.slow
def test_current_step_covers_no_other_card_on_a_phone(visit, tmp_path, violated, trace):
    page = visit(long_report(tmp_path, violated, trace, 2), viewport=PHONE)
    page.locator(".sequence > summary").click()
    page.locator(".controls").evaluate("e => e.scrollIntoView({behavior: 'instant'})")
    click_in_place(page, "Previous step", [39, 38])
    card = page.locator(".step:visible")
    expect(card).to_be_in_viewport(ratio=1)
    tops = page.locator(".entry:visible").evaluate_all("all => all.map((e) => e.getBoundingClientRect().top)")
    assert min(tops) >= card.evaluate("e => e.getBoundingClientRect().bottom")
    page.locator('[data-entry="30"]').click()
    expect(page.locator('.step[data-index="30"]')).to_be_in_viewport(ratio=1)


def networked(**options):
    """Return a model that has only a network with these options."""

    class Wire(Model):
        Site = Node(2)
        Ping = Message(src=Site, dst=Site, is_urgent=Bool())
        network = Network(Ping, **options)

    return Wire()


@pytest.mark.slow
def test_pass_states_the_network_and_the_unchecked_deadlock(visit, tmp_path, holding, beside):
    undecided_by_z3 = replace(
        holding.properties[0], proof=next(item.proof for item in beside.properties if item.name == "slow")
    )
    page = visit(saved(tmp_path, replace(holding, properties=(undecided_by_z3,)), networked()))
    for size in (DESK, PHONE):
        page.set_viewport_size(size)
        expect(page.get_by_text("any message may be lost, duplicated or reordered")).to_be_in_viewport()
        expect(page.get_by_text("Not checked: deadlock")).to_be_in_viewport()
    expect(page.locator(".properties .good")).to_have_text("holds")
    expect(page.locator(".properties .warn, .properties .remark")).to_have_count(0)


@pytest.mark.parametrize(
    ("options", "semantics"),
    [
        ({"loss": True}, "any message may be lost, duplicated or reordered"),
        ({"loss": False}, "any message may be duplicated or reordered"),
        ({"duplicates": False}, "any message may be reordered"),
        ({"duplicates": False, "loss": True}, "any message may be lost or reordered"),
        ({"order": "fifo"}, "FIFO links"),
        ({"order": "fifo", "duplicates": True}, "FIFO links; any message may be duplicated"),
    ],
)
def test_header_names_only_the_faults_of_the_declared_network(holding, options, semantics):
    assert f">Network: {semantics}<" in check_to_html(holding, reproduce="", model=networked(**options))


def test_checked_deadlock_is_not_listed_as_unchecked(holding):
    checked_deadlock = replace(holding.properties[0], name="no deadlock", kind="deadlock")
    assert "Not checked" not in check_to_html(replace(holding, properties=(checked_deadlock,)), reproduce="")
