"""The messages that joins have met, each with its link, its receivers and its images under symmetry."""

from collections.abc import Callable
from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Small, Words, reinterpret
from quorate.codegen.native.tables import LOW_HALF, has_bit
from quorate.search.cover.engine.model_code import MAX_CHANNELS
from quorate.search.cover.engine.parts import StateParts, TallySet
from quorate.search.cover.engine.symmetry import SymmetryGroup

SET, BAG, QUEUE, CLEAR = range(4)
"""The forms of a channel. A step clears a queue by sending its link on a channel of the last form."""
NO_LINK = LOW_HALF

MailSet = TallySet
"""An interned set whose `values` are references to `Mail`."""


@dataclass
class ChannelRule:
    """How a type of message is delivered. The other fields describe a queue."""

    form: Small
    is_reliable: bool = False
    repeats_head: bool = False
    capacity: Small = 0


@dataclass
class Mail:
    """A message, with the numbers of the actors that may receive it, and its image under each permutation."""

    code: int
    number: Small
    rule: ChannelRule
    link: Small
    receivers: list[Small] = field(default_factory=list)
    images: list[Mail] = field(default_factory=list)
    live_features: int = 0
    """The features of all views in which it has been live."""
    source_place: Small = 0
    """Its place in the network that is being expanded, if that has it."""
    target_place: int = 0
    """Its place in the network that is being joined, counted from `NetworkJoin.first_place`."""
    sent_in: int = 0
    """The number of the last successor whose step has sent it."""
    mark: int = 0


def mail_at(words: Words, index: int) -> Mail:
    """Return the message in the lower half of a word."""
    mail: Mail = reinterpret(words[index] & LOW_HALF)
    return mail


@dataclass
class MailIndex:
    """The messages by their numbers in `parts`. `rules` is indexed by channel, and `link_of` takes a code."""

    parts: StateParts
    group: SymmetryGroup
    rules: list[ChannelRule]
    link_of: Callable[[int], int]
    mails: list[Mail] = field(default_factory=list)

    def of(self, code: int) -> Mail:
        number = self.parts.message(code)
        known = len(self.mails)
        if number >= known:
            for new in range(known, len(self.parts.messages)):
                self._add(new)
            for permutation in range(len(self.group.members)):
                images = self.group.message_images(permutation)
                for new in range(known, len(self.mails)):
                    self.mails[new].images.append(self.mails[images[new]])
        return self.mails[number]

    def _add(self, number: int) -> None:
        code = self.parts.messages[number].code
        rule = self.rules[code & MAX_CHANNELS]
        mail = Mail(code, number, rule, NO_LINK)
        if rule.form >= QUEUE:
            mail.link = self.link_of(code)
        for actor in self.parts.actors:
            if has_bit(actor.inbox, number):
                mail.receivers.append(actor.number)
        self.mails.append(mail)
