"""Django's shorthands behave like the code that they abbreviate, or are refused with a hint that names it."""

import pytest

from quorate.data.errors import LoadError
from quorate.language.loading.finder import find_model

MODEL = """\
from quorate import *
from quorate import F, autocommit, table, transaction


class Blog(Model):
    Client = Node(2)
    posts = table(Record(likes=Int(0, 1)), count=1)
    notes = table(Record(post=posts, author=Client), count=2, rows=None, unique={unique})
    Inbox = Record(notes=Set(Client))
    inbox = Var(Inbox, init=Inbox(notes=frozenset()))
    winners = Set(Client, init=set())

    @{decorator}(c=Client)
    def write(self, c):
        post = self.posts.first()
        {body}
"""


def load(tmp_path, body, unique=(), decorator="transaction"):
    path = tmp_path / "blog.py"
    path.write_text(MODEL.format(body=body.replace("\n", "\n        "), unique=[*unique], decorator=decorator))
    return find_model(str(path))()


def most_winners(model):
    """Return the largest size of `winners` in any reachable state."""
    pending = [*model.initial_states()]
    seen = {*pending}
    while pending:
        successors = {step.state for step in model.successors(pending.pop())} - seen
        seen |= successors
        pending += successors
    return max(len(state["winners"]) for state in seen)


@pytest.mark.slow
@pytest.mark.parametrize("decorator", ["transaction", "autocommit"])
@pytest.mark.parametrize(("unique", "creators"), [([], 2), (["post"], 1)])
def test_get_or_create_races_unless_the_lookup_is_unique(tmp_path, decorator, unique, creators):
    body = """note, created = self.notes.get_or_create(post_id=post.id, defaults={"author": c})
if created and note.author == c and note.post_id == post.id:
    self.winners.add(c)"""
    assert most_winners(load(tmp_path, body, unique, decorator)) == creators


@pytest.mark.slow
def test_field_with_the_name_of_a_table_is_not_a_query(tmp_path):
    body = """self.notes.get_or_create(post=post, author=c)
for note in list(self.notes.order_by("id")):
    inbox = self.inbox
    if len(inbox.notes) == 0:
        self.winners.add(note.author)"""
    assert most_winners(load(tmp_path, body)) == 2


@pytest.mark.slow
def test_row_outlives_a_savepoint(tmp_path):
    body = """with self.db.atomic():
    note = self.notes.create(post=post, author=c)
self.winners.add(note.author)"""
    assert most_winners(load(tmp_path, body)) == 2


def test_untaken_negative_branch_is_titled_without_double_negation(tmp_path):
    model = load(tmp_path, "empty = post.likes == 0\nif not empty:\n    self.winners.add(c)")
    state = model.successors(model.initial_states()[0])[0].state
    assert "empty" in {step.title for step in model.successors(state)}


HINTS = {
    "post.notes.delete()": "self.notes.filter(post=post)",
    "post.note_set.create(author=c)": "self.notes.create(post=post, ...)",
    "self.notes.objects.delete()": "write self.notes",
    "self.notes.filter(post__likes=0).delete()": "query posts first",
    "self.notes.filter(post=post, post_id=1).delete()": "remove one",
    "note = self.notes.first(); likes = note.post.likes": "self.posts.get(id=note.post).likes",
    "for note in self.notes.all()[:1]: pass": ".first()",
    "self.notes.order_by('-id').first()": "ordered by id",
    "post.likes = F('likes') + 1": "post.update(likes=F('likes') + 1)",
    "self.posts.get_or_create(likes=len(self.winners))": "another local",
    "self.posts.get_or_create(defaults=dict(likes=0))": "defaults={",
    "post = self.posts.get_or_create(likes=0)[0]": "row, created =",
}


@pytest.mark.parametrize("body", HINTS)
def test_refusal_names_the_supported_form(tmp_path, body):
    with pytest.raises(LoadError) as refused:
        load(tmp_path, body)
    [diagnostic] = refused.value.diagnostics
    assert HINTS[body] in diagnostic.hint
