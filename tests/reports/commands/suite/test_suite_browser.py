"""The HTML report of `test` in a browser."""

from pathlib import Path

import pytest
from playwright.sync_api import expect

pytestmark = pytest.mark.slow

SIZES = ({"width": 1280, "height": 800}, {"width": 390, "height": 844})
MODEL = '''
from quorate import Int, Map, Model, Node, action, invariant, require, violates


class Tickets(Model):
    Clerk = Node(2)
    sold = Map(Clerk, Int(0, 7), init=0)

    @action(c=Clerk)
    def sell(self, c):
        require(self.sold[c] < 6)
        self.sold[c] += 1

    @invariant
    def not_oversold(self):
        """The clerks sell at most twelve tickets."""
        return sum(self.sold[c] for c in self.Clerk) <= 12


class SellsOneMore(Tickets):
    """A clerk sells a seventh ticket."""

    expected = violates("not_oversold")

    def sell(self, c):
        require(self.sold[c] < 7)
        self.sold[c] += 1
'''


def suite_report(quorate, verdict):
    """Return the URL of the report of a suite that expects `verdict` of a variant with a 13-step counterexample."""
    Path("tickets.py").write_text(MODEL)
    Path("quorate.toml").write_text(f'[[check]]\nmodel = "tickets.py:SellsOneMore"\nverdict = "{verdict}"\n')
    quorate("test", "--workers", "1", "--out", "out")
    return Path("out/test-report.html").resolve().as_uri()


def test_link_opens_a_broken_variant_at_the_top_with_the_step_viewer(visit, quorate):
    report = suite_report(quorate, "violated")
    for size, steps in zip(SIZES, (".drawing", ".timeline"), strict=True):
        page = visit(report, viewport={**size, "height": 500})
        # A folded trace ignores the arrow keys.
        page.keyboard.press("ArrowLeft")
        assert page.url == report
        page.locator(".group > summary").click()
        page.locator(".checks a").click()
        variant = page.locator("details.finding[open]")
        expect(variant).to_be_visible()
        assert variant.bounding_box()["y"] == pytest.approx(8, abs=2)
        variant.locator(".sequence > summary").click()
        expect(variant.locator(steps)).to_be_visible()
        variant.get_by_role("button", name="Previous step").click()
        expect(variant.locator('.step[data-index="12"]')).to_be_visible()
        page.reload()
        expect(variant.locator('.step[data-index="12"]')).to_be_visible()
        assert page.evaluate("document.documentElement.scrollWidth") <= size["width"]


def test_meaning_of_the_violated_property_precedes_the_panels(visit, quorate):
    page = visit(suite_report(quorate, "holds"))
    for size in SIZES:
        page.set_viewport_size(size)
        meaning = page.locator(".finding .worth")
        expect(meaning).to_have_text("The clerks sell at most twelve tickets.")
        expect(meaning).to_be_in_viewport(ratio=1)
        assert meaning.bounding_box()["y"] < min(box.bounding_box()["y"] for box in page.locator(".overview svg").all())
