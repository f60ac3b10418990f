"""Parameterized proofs about sums over nodes and messages, cross-checked by search with one to four nodes."""

import pytest

import quorate
from quorate import Int, Map, Message, Model, Network, Node, Param, action, invariant, receive, require
from quorate.data.verdict import Proved, Violated


class Bank(Model):
    """Money moves from one account to another."""

    accounts = Param(2, minimum=1)
    credit = 1

    Account = Node(accounts)
    balance = Map(Account, Int(0, 4), init=2)

    @action(a=Account, b=Account)
    def transfer(self, a, b):
        require(a != b and self.balance[a] > 0 and self.balance[b] <= 4 - self.credit)
        self.balance[a] -= 1
        self.balance[b] += self.credit

    @invariant
    def nobody_has_more_than_there_is(self):
        return all(self.balance[a] <= 2 * self.accounts for a in self.Account)

    @invariant
    def money_stays(self):
        return sum(self.balance[a] for a in self.Account) == 2 * self.accounts


class GenerousBank(Bank):
    """Money is made."""

    credit = 2


class Post(Model):
    """Money is sent in messages."""

    accounts = Param(2, minimum=1)

    Account = Node(accounts)
    Money = Message(dst=Account, amount=Int(1, 2))

    balance = Map(Account, Int(0, 4), init=2)
    network = Network(Money, duplicates=False, capacity=8)

    @action(a=Account, b=Account)
    def send(self, a, b):
        require(a != b and self.balance[a] > 0)
        self.balance[a] -= 1
        self.network.send(self.Money(dst=b, amount=1))

    @receive(Money)
    def book(self, m):
        require(self.balance[m.dst] + m.amount <= 4)
        self.balance[m.dst] += m.amount

    @invariant
    def money_stays(self):
        on_its_way = sum(m.amount for m in self.network.of(self.Money))
        return sum(self.balance[a] for a in self.Account) + on_its_way == 2 * self.accounts


class LeakyPost(Post):
    """A message may be booked again."""

    network = Network(Post.Money)


class Quota(Model):
    """Users take units, and give them back."""

    users = Param(2, minimum=1)

    User = Node(users)
    Units = Int(1, 2)
    free = Int(0, 4, init=4)
    used = Map(User, Int(0, 4), init=0)

    @action(u=User, n=Units)
    def take(self, u, n):
        require(n <= self.free)
        self.free -= n
        self.used[u] += n

    @action(u=User, n=Units)
    def give_back(self, u, n):
        require(n <= self.used[u])
        self.used[u] -= n
        self.free += n

    @invariant
    def never_too_much(self):
        return sum(self.used[u] for u in self.User) <= 4


@pytest.mark.slow
@pytest.mark.parametrize(("model", "size"), [(Bank, "accounts"), (Post, "accounts"), (Quota, "users")])
def test_sum_invariant_is_proved_for_any_number_of_nodes(model, size):
    result = quorate.prove(model, for_any=[size], lemma_time=20, workers=1, generalize=False)
    assert isinstance(result.verdict, Proved)
    assert (result.unbounded, result.tried) == ((size,), ())
    for nodes in (1, 2, 3, 4):
        assert not isinstance(quorate.check(model(**{size: nodes}), z3_time=0).verdict, Violated)


@pytest.mark.slow
@pytest.mark.never_sampled
@pytest.mark.parametrize("model", [GenerousBank, LeakyPost])
def test_sum_that_is_not_conserved_is_reported_as_violated(model):
    result = quorate.prove(model, properties=["money_stays"], for_any=["accounts"], workers=1, generalize=False)
    assert isinstance(result.verdict, Violated)


def test_sum_bound_that_holds_for_two_nodes_is_violated_with_three():
    class Two(Bank):
        @invariant
        def as_much_as_two_have(self):
            """True of two accounts."""
            return sum(self.balance[a] for a in self.Account) <= 4

    result = quorate.prove(Two, properties=["as_much_as_two_have"], for_any=["accounts"], workers=1, generalize=False)
    assert isinstance(result.verdict, Violated)
    assert result.parameters["accounts"] == 3
