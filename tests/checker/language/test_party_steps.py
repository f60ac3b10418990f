"""An injected crash of a node disables no step of a `Party`."""

import pytest

from quorate import (
    Bool,
    Map,
    Message,
    Model,
    Network,
    Node,
    Party,
    action,
    check,
    invariant,
    receive,
    require,
    with_faults,
)
from quorate.analyses.compatibility.corrections import correction_names
from quorate.data.errors import LoadError


class Sessions(Model):
    Client = Node(2)
    service = Party()
    is_open = Map(Client, Bool(), init=False)
    has_expired = Bool(init=False)

    @action(c=Client)
    def connect(self, c):
        self.is_open[c] = True

    def is_down(self, c):
        return False

    @invariant
    def never_expires(self):
        return not self.has_expired


class ByAction(Sessions):
    @action(s=Sessions.service, c=Sessions.Client)
    def expire(self, s, c):
        require(self.is_down(c))
        self.has_expired = True


class ByHandler(Sessions):
    Sweep = Message(dst=Sessions.service)
    network = Network(Sweep)

    @action(s=Sessions.service)
    def start_sweep(self, s):
        self.network.send(self.Sweep(dst=s))

    @receive(Sweep, c=Sessions.Client)
    def expire(self, m, c):
        require(self.is_down(c))
        self.has_expired = True


class WithoutParty(Sessions):
    @action(c=Sessions.Client)
    def expire(self, c):
        require(self.is_down(c))
        self.has_expired = True


class ByPeer(Sessions):
    @action(peer=Sessions.Client, c=Sessions.Client)
    def expire(self, peer, c):
        require(self.is_down(c))
        self.has_expired = True


class ByPeerOverNetwork(ByPeer):
    """With a network, a step needs only its first node."""

    Ping = Message()
    network = Network(Ping)


def crashing(model):
    class Crashing(with_faults(model, crash=1)):
        def is_down(self, c):
            return c in self.down

    return Crashing


@pytest.mark.parametrize("model", [ByAction, ByHandler, ByPeerOverNetwork])
def test_a_step_can_react_to_the_crash_of_another_node(model):
    steps = [step.action for step in check(crashing(model)).verdict.trace.steps]
    assert (steps.count("crash"), steps[-1]) == (1, "expire")
    assert ("party-steps" in correction_names(crashing(model)())) == (model is not ByPeerOverNetwork)


@pytest.mark.parametrize("model", [WithoutParty, ByPeer])
def test_a_step_that_reacts_to_the_crash_of_its_own_node_is_refused(model):
    with pytest.raises(LoadError) as refused:
        check(crashing(model))
    assert [item.code for item in refused.value.diagnostics] == ["Q619"]
