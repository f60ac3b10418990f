"""Optimistic concurrency control: users edit a page without locks, and a version check detects conflicting saves.

Kung and Robinson, On Optimistic Methods for Concurrency Control, 1981.
"""

from __future__ import annotations

from quorate import Int, Model, Node, Param, Record, Var, autocommit, invariant, table, violates


class OptimisticVersions(Model):
    """An editor reads a page, edits it, and saves it only if its version has not changed.

    No transaction stays open during editing. A conflicting save is rejected, and the editor must reload the page.
    """

    idea = "Databases"

    editors = Param(2, minimum=1, maximum=9, doc="people who edit the page")
    edits = Param(3, minimum=1, maximum=9, doc="maximum number of saved edits")

    Editor = Node(editors)
    pages = table(Record(version=Int(0, edits)), count=1)

    saved = Var(Int(0, edits), init=0)

    @autocommit(e=Editor)
    def edit(self, e):
        """An editor reads the page, and saves it if the version is unchanged."""
        page = self.pages.filter(version__lt=self.edits).first()
        if page is None:
            return
        if self.pages.filter(version=page.version).update(version=page.version + 1):
            self.saved += 1

    @invariant
    def no_edit_is_lost(self):
        """The page reflects every accepted edit."""
        return not self.pages.filter(version__lt=self.saved).exists()


class LastOneWins(OptimisticVersions):
    """An editor saves without checking the version, and overwrites concurrent edits."""

    expected = violates("no_edit_is_lost", found_at={"editors": 2, "edits": 2}, hidden_at={"editors": 1})

    def edit(self, e):
        """An editor reads the page and saves it unconditionally."""
        page = self.pages.filter(version__lt=self.edits).first()
        if page is not None:
            page.update(version=page.version + 1)
            self.saved = min(self.saved + 1, self.edits)
