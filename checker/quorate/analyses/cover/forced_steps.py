"""The steps that fairness forces on a run, computed in CPython from the definition of fairness groups.

They complete a counterexample of the covering search, and test its passes. Each step first runs on a state that has
only the message that it receives, so its cost does not depend on the size of the network.

A *local state* is a state without the messages in its channels. A step *stays* if it only sends, and otherwise leaves
the local state or is pruned. A *duty* is a fairness group, with the message (or None) that its steps receive. Under
loss, it is *due* if it needs no message, or one that is sent forever. A run *discharges* it by taking one of its steps.
"""

from collections import defaultdict
from collections.abc import Callable, Collection, Hashable, Iterator, Mapping
from functools import cache
from typing import Any, NamedTuple

from quorate.execution.conditions import violated_constraint
from quorate.execution.fairness_groups import groups_of_steps
from quorate.execution.lasso_evaluation import non_stuttering_steps
from quorate.execution.state_estimation import StepPattern, candidate_steps
from quorate.language.fair_loss import fair_loss_networks
from quorate.language.model import Model
from quorate.language.state import State, Transition
from quorate.language.types import RecordValue, SetValue


class ChannelMessage(NamedTuple):
    network: str
    value: RecordValue


class ForcedStep(NamedTuple):
    """A step of a fair action. `sent` has the new messages of a step that `stays`, and is empty for any other."""

    received: ChannelMessage | None
    transition: Transition
    duty: Hashable
    stays: bool
    sent: tuple[ChannelMessage, ...]


class CanRest(NamedTuple):
    sends: list[ForcedStep]
    """The steps, all of which stay, with which a fair run remains in the local state forever."""


class MustLeave(NamedTuple):
    steps: list[ForcedStep]
    """The steps that leave the local state, each after the sends that produce its message."""


class ForcedSteps:
    """`channels` has the names of the message types that nothing reads, by network. `poll` may raise to stop."""

    def __init__(self, model: Model, channels: Mapping[str, Collection[str]], poll: Callable[[], None]) -> None:
        self.model = model
        self.channels = channels
        self.poll = poll
        self.has_loss = bool(fair_loss_networks(model._meta.variables))
        fair_names = {name for spec in model._meta.fairness for name in spec.actions}
        self.fair_actions = [action for action in model._meta.actions if action.name in fair_names]
        self.work = 0
        """The number of steps that have been run."""
        self._fair_steps = cache(lambda local, message: list(self._run_fair_steps(local, message)))

    def from_state(self, state: State) -> CanRest | MustLeave:
        """Decide whether a fair run can remain in the local state of `state` forever."""
        local = self._with_messages(state, ())
        steps = []
        cause: dict[ChannelMessage | None, ForcedStep | None] = {None: None}
        if not self.has_loss:
            cause |= dict.fromkeys(self._messages(state))
        queue = list(cause)
        for message in queue:  # the list grows
            for step in self._fair_steps(local, message):
                steps.append(step)
                for sent in step.sent:
                    if sent not in cause:
                        cause[sent] = step
                        queue.append(sent)
        leaving = [step for step in steps if not step.stays]
        if self.has_loss and (sends := _discharging_sends(steps)) is not None:
            return CanRest(sends)
        # Without loss, a repeated send changes nothing, so it cannot excuse its group from a step that leaves.
        if not leaving:
            return CanRest(steps)
        return MustLeave([link for step in leaving for link in _chain_to(step, cause)])

    def take(self, step: ForcedStep, state: State) -> Transition | None:
        """Take a step from a whole state. Return None if it is not enabled, or if a bound or an error ends it."""
        self.poll()
        self.work += 1
        pattern = StepPattern(step.transition.action, step.transition.arguments.__eq__)
        taken = next(candidate_steps(self.model, state, pattern), None)
        if taken is None or taken.state is None or violated_constraint(self.model, taken.state) is not None:
            return None
        return taken

    def come_to_rest(self, state: State, sends: list[ForcedStep]) -> tuple[list[Transition], list[Transition]]:
        """Return the steps after which a run rests, given the sends of a `CanRest`, and the steps of its loop."""
        run = _GrowingRun(self, state)
        local = self._with_messages(state, ())
        resent = {message for step in sends for message in step.sent}
        for message in self._messages(state) if self.has_loss else ():
            if message not in resent and self._fair_steps(local, message):
                run.lose(message)
        for step in sends:
            if any(message.value not in run.state[message.network] for message in step.sent):
                run.take(step)
        stem = len(run.steps)
        # A group that also has other steps stays enabled, and must keep choosing its send.
        if self.has_loss and any(groups_of_steps(self.model, non_stuttering_steps(self.model, run.state))):
            for step in sends:
                run.lose(step.sent[0])
                run.take(step)
        return run.steps[:stem], run.steps[stem:]

    def _run_fair_steps(self, local: State, message: ChannelMessage | None) -> Iterator[ForcedStep]:
        before = self._with_messages(local, () if message is None else (message,))

        def receives_message(arguments: Mapping[str, Any]) -> bool:
            return message is None or next(iter(arguments.values())) == message.value

        for action in self.fair_actions:
            if message is not None and action.message is None:
                continue
            for step in candidate_steps(self.model, before, StepPattern(action.name, receives_message)):
                self.poll()
                self.work += 1
                if step.state == before or step.fault is not None:
                    continue
                duty = message, next(groups_of_steps(self.model, [step]))
                after = [] if step.state is None else self._messages(step.state)
                keeps_message = message is None or message in after
                stays = step.state is not None and keeps_message and self._with_messages(step.state, ()) == local
                sent = tuple(other for other in after if other != message) if stays else ()
                yield ForcedStep(message, step, duty, stays, sent)

    def _messages(self, state: State) -> list[ChannelMessage]:
        return [
            ChannelMessage(network, message)
            for network, types in self.channels.items()
            for message in state[network]
            if message._type.name in types
        ]

    def _with_messages(self, state: State, messages: Collection[ChannelMessage]) -> State:
        """Return a state whose channels have exactly these messages."""
        values = dict(state)
        for network, types in self.channels.items():
            kept = [message for message in state[network]._items if message._type.name not in types]
            added = [message.value for message in messages if message.network == network]
            values[network] = SetValue(state[network]._type, frozenset((*kept, *added)))
        return self.model._interpreter.make_state(values)


class NetworkOverflowError(Exception):
    """The forced sends do not fit into their network."""


class _GrowingRun:
    def __init__(self, forced: ForcedSteps, state: State) -> None:
        self.forced = forced
        self.state = state
        self.steps: list[Transition] = []

    def take(self, step: ForcedStep) -> None:
        self._append(self.forced.take(step, self.state))

    def lose(self, message: ChannelMessage) -> None:
        self.forced.poll()
        self._append(self.forced.model._interpreter.loss_of(self.state, message.network, message.value))

    def _append(self, step: Transition | None) -> None:
        if step is None or step.state is None:
            raise NetworkOverflowError
        self.steps.append(step)
        self.state = step.state


def _chain_to(last: ForcedStep, cause: Mapping[ChannelMessage | None, ForcedStep | None]) -> list[ForcedStep]:
    """Return a step, preceded by the sends that produce its message."""
    chain = [last]
    while (earlier := cause[chain[-1].received]) is not None:
        chain.append(earlier)
    return chain[::-1]


def _discharging_sends(steps: list[ForcedStep]) -> list[ForcedStep] | None:
    """Discharge each due duty with a step that stays. Return those in an order in which they are enabled, or None if
    that is impossible. A message is *fatal* if it has a duty whose staying steps, if any, all send a fatal message."""
    options = defaultdict[Hashable, list[ForcedStep]](list)
    duties = defaultdict[ChannelMessage | None, dict[Hashable, None]](dict)
    for step in steps:
        duties[step.received][step.duty] = None
        if step.stays:
            options[step.duty].append(step)
    harmless = {None, *duties, *(message for step in steps for message in step.sent)}
    while fatal := {message for message in harmless if not all(options[duty] for duty in duties[message])}:
        harmless -= fatal
        for sends in options.values():
            sends[:] = [step for step in sends if harmless.issuperset(step.sent)]
    if None not in harmless:
        return None
    chosen = []
    queue: list[ChannelMessage | None] = [None]
    for message in queue:  # the list grows
        for duty in duties[message]:
            chosen.append(options[duty][0])
            queue += [sent for sent in chosen[-1].sent if sent not in queue]
    return chosen
