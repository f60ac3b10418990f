"""Helpers that both update the state and return a value, and messages with a custom recipient field."""

from quorate import Bool, Int, Map, Message, Model, Network, Node, action, check, invariant, receive, require


class Numbers(Model):
    last = Int(0, 2, init=0)
    first = Int(0, 2, init=0)

    def next_number(self):
        """The next number, which nobody else gets."""
        self.last += 1
        return self.last

    @action
    def give(self):
        require(self.last < 2)
        self.first = self.next_number()

    @invariant
    def in_step(self):
        return self.first == self.last


def test_a_helper_may_change_the_state_and_return_a_value():
    result = check(Numbers)
    assert result
    # `last` is 0, 1 or 2.
    assert result.states.distinct == 3


class Calls(Model):
    """A message that says in a field of another name whom it is for."""

    Server = Node(2)
    Cancel = Message(to=Server)
    calls = Network(Cancel, capacity=1)
    told = Map(Server, Bool(), init=False)

    @action(s=Server)
    def give_up(self, s):
        require(len(self.calls) == 0)
        self.calls.send(self.Cancel(to=s))

    @receive(Cancel)
    def cancel(self, m):
        self.told[m.to] = True

    @invariant
    def nobody_is_told(self):
        return not any(self.told[s] for s in self.Server)


def test_receive_step_is_attributed_to_the_node_in_the_to_field():
    trace = check(Calls).trace
    last = trace.steps[-1]
    assert last.node == last.received["value"]["to"]
