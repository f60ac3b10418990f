"""The HTML report of `check` in a browser: navigation, keyboard access, small screens, and dark mode."""

import json
import re
from dataclasses import replace

import pytest
from playwright.sync_api import expect

from quorate.data.reasons.coverage_warnings import ConstantVariable
from quorate.data.trace import StepData
from quorate.data.verdict import Violated
from quorate_reports.commands.check.html import check_to_html

PHONE = {"width": 390, "height": 844}
DESK = {"width": 1280, "height": 900}
LAST = 3
# Playwright can neither disable scripts nor emulate media in an unpatched Firefox.
chromium_only = pytest.mark.parametrize("browser", ["chromium"], indirect=True)


@pytest.fixture
def report(tmp_path, violated):
    """The URL of a report with a three-step counterexample."""
    return saved(tmp_path, violated)


def saved(folder, result):
    path = folder / "out.html"
    path.write_text(check_to_html(result, reproduce="quorate check raft"))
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
@pytest.mark.parametrize(("size", "row"), [(DESK, "data-row"), (PHONE, "data-entry")])
def test_stepping_keeps_the_current_row_and_the_controls_in_view(visit, tmp_path, violated, trace, size, row):
    page = visit(long_report(tmp_path, violated, trace, 2), viewport=size)
    assert page.evaluate("scrollY") == 0
    page.keyboard.press("ArrowLeft")
    expect(page.locator(f'[{row}="39"]')).to_be_in_viewport()
    expect(page.get_by_role("slider")).to_be_in_viewport()
    page.get_by_role("slider").press("Home")
    expect(page.locator(f'[{row}="0"]')).to_be_in_viewport()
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
