"""The effect of a step on a joined network: the receipt, the sends, and the drop of dead messages."""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words, clear_words, copy_into, reinterpret
from quorate.codegen.native.tables import has_bit
from quorate.search.cover.engine.model_code import DISCARD
from quorate.search.cover.engine.parts import NO_MESSAGE
from quorate.search.cover.engine.symmetry import IDENTITY
from quorate.search.cover.joins.dead_messages import DeadMessages
from quorate.search.cover.joins.keys import JoinKey
from quorate.search.cover.joins.mail import BAG, CLEAR, NO_LINK, QUEUE, SET, Mail, mail_at
from quorate.search.cover.joins.networks import HAS_COPIES, JoinedNetwork, NetworkJoin
from quorate.search.cover.joins.probes import LinkEffect
from quorate.search.cover.joins.queue_sets import QueueAlgebra, QueueSet, queues_at


@dataclass
class NetworkSuccessors:
    """The successors of one `source` network: `load` it, `receive` a message, and `offer` each step that does so.

    `received` has the queues after the receipt, and `queues` those after the sends. `excluded` has the places of the
    messages that are apart from the received one. `loose` has the source's messages that are in no queue.
    """

    algebra: QueueAlgebra
    dead: DeadMessages
    join: NetworkJoin
    source: JoinedNetwork
    received: Words
    queues: Words
    excluded: Words
    empty: QueueSet | None = None
    consumed: Mail | None = None
    loose: list[Mail] = field(default_factory=list)
    sent: list[Mail] = field(default_factory=list)
    discarded: list[Mail] = field(default_factory=list)
    selected: list[int] = field(default_factory=list)
    count: int = 0
    """The number of successors so far."""

    def load(self, network: JoinedNetwork) -> None:
        """Copy a network, since its own successors may be joined into it."""
        source = self.source
        source.release(self.join.links)
        source.make_room(self.join.links, network.room)
        copy_into(source.queues, network.queues, self.join.links + network.count * network.stride)
        source.count = network.count
        self.loose.clear()
        for place in range(source.count):
            mail = source.mail(place)
            mail.source_place = place
            if mail.link == NO_LINK:
                self.loose.append(mail)

    def load_nothing(self) -> None:
        self.empty = self.algebra.only_empty()
        self.source.release(self.join.links)
        self.source.make_room(self.join.links, 1)
        self.loose.clear()
        for link in range(self.join.links):
            self.source.queues[link] = reinterpret(self.empty)

    def receive_nothing(self) -> None:
        copy_into(self.received, self.source.queues, self.join.links)
        self.excluded = self.source.apart_from(self.source.count)
        self.consumed = None

    def receive(self, mail: Mail, rest: QueueSet | None) -> bool:
        """Keep what can be in flight beside a message, and `rest` in its queue. Return False if nothing can."""
        self.receive_nothing()
        if mail.number == NO_MESSAGE:
            return True
        self.excluded = self.source.apart_from(mail.source_place)
        if mail.rule.form == BAG and not self._flag_of(mail):
            self.consumed = mail
        for link in range(self.join.links):
            if link != mail.link and not self._avoid_excluded(link):
                return False
        if mail.rule.repeats_head:
            rest = self.algebra.united(rest, self.algebra.prepended(mail, rest))
        if mail.link != NO_LINK:
            self.received[mail.link] = reinterpret(rest)
        return True

    def _avoid_excluded(self, link: int) -> bool:
        queues = queues_at(self.received, link)
        for index in range(queues.alphabet.size):
            if has_bit(self.excluded, mail_at(queues.alphabet.values, index).source_place):
                self.selected.append(queues.alphabet.values[index])
        if self.selected:
            excluded = self.algebra.parts.tally_set(self.selected)
            self.received[link] = reinterpret(self.algebra.avoiding(queues, excluded))
        return self.received[link] != 0

    def sends_live(self, effect: LinkEffect, key: JoinKey) -> bool:
        index = 0
        while index < effect.count and not self.dead.keeps(key, mail_at(effect.changes, index)):
            index += 1
        return index < effect.count

    def offer(self, effect: LinkEffect, key: JoinKey, permutation: int) -> bool:
        """Join the network after a step into that of a key. Return False if the step never has room for its sends."""
        self.count += 1
        self.algebra.parts.code.spend(2 + self.source.count // 8)
        self.join.begin(key.network)
        if not self._change(effect, key, permutation):
            return False
        if not key.network.room:
            key.network.make_room(self.join.links, self.source.count + effect.count + 1)
        self._add_queues(key, permutation)
        for mail in self.loose:
            if mail.sent_in != self.count and self._remains(mail) and self._keeps(key, mail.images[permutation]):
                self.join.add_mail(mail.images[permutation], mail.source_place, self._flag_of(mail))
        self._add_loose_sends(permutation)
        self.join.finish(self.source)
        return True

    def _change(self, effect: LinkEffect, key: JoinKey, permutation: int) -> bool:
        copy_into(self.queues, self.received, self.join.links)
        self.sent.clear()
        self.discarded.clear()
        for index in range(effect.count):
            mail = mail_at(effect.changes, index)
            if effect.changes[index] & DISCARD:
                self.discarded.append(mail)
            elif mail.rule.form == CLEAR:
                self.queues[mail.link] = reinterpret(self.empty)
            elif self._keeps(key, mail.images[permutation]):
                mail.sent_in = self.count
                if mail.rule.form != QUEUE:
                    self.sent.append(mail)
                elif not self._enqueue(mail):
                    return False
        return True

    def _enqueue(self, mail: Mail) -> bool:
        old = queues_at(self.queues, mail.link)
        new = self.algebra.appended(old, mail)
        # The set of a lossy queue also has every queue that losses can leave.
        if not mail.rule.is_reliable:
            new = self.algebra.united(old, new)
        self.queues[mail.link] = reinterpret(new)
        return new is not None

    def _add_queues(self, key: JoinKey, permutation: int) -> None:
        """Add the queues and their live messages. `selected` is empty before and after."""
        clear_words(self.join.renamed, self.join.links)
        for link in range(self.join.links):
            queues = queues_at(self.queues, link)
            for index in range(queues.alphabet.size):
                mail = mail_at(queues.alphabet.values, index)
                if self._keeps(key, mail.images[permutation]):
                    self.join.add_mail(mail.images[permutation], self._origin_of(mail), 0)
                else:
                    self.selected.append(queues.alphabet.values[index])
            if self.selected:
                queues = self.algebra.erased(queues, self.algebra.parts.tally_set(self.selected))
            if queues.count and permutation != IDENTITY:
                queues = reinterpret(self.algebra.renamed(queues, permutation))
            if queues.count:
                self.join.renamed[queues.head(0).link] = reinterpret(queues)
        for link in range(self.join.links):
            if self.join.renamed[link]:
                self.join.add_queues(link, queues_at(self.join.renamed, link))
            else:
                self.join.add_queues(link, self.empty)

    def _add_loose_sends(self, permutation: int) -> None:
        """Add what a step has sent to a bag or a set. Such a message is apart from nothing that remains."""
        while self.sent:
            mail = self.sent.pop()
            flag = 0
            if mail.rule.form == BAG and (_is_among(mail, self.sent) or self._had(mail)):
                flag = HAS_COPIES
            self.join.add_mail(mail.images[permutation], self.source.count, flag)

    def _had(self, mail: Mail) -> bool:
        place = mail.source_place
        return place < self.source.count and self.source.mail(place) is mail and self._remains(mail)

    def _remains(self, mail: Mail) -> bool:
        """Return True if a message of the source that is in no queue may still be in flight."""
        if mail is self.consumed or has_bit(self.excluded, mail.source_place):
            return False
        is_single = mail.rule.form == SET or not self._flag_of(mail)
        return not (is_single and mail.sent_in != self.count and _is_among(mail, self.discarded))

    def _flag_of(self, mail: Mail) -> int:
        return self.source.entry(mail.source_place)[0] & HAS_COPIES

    def _origin_of(self, mail: Mail) -> int:
        if mail.sent_in == self.count:
            return self.source.count
        return mail.source_place

    def _keeps(self, key: JoinKey, mail: Mail) -> bool:
        # A message that the target already has needs no test.
        return self.join.has(mail) or self.dead.keeps(key, mail)


def _is_among(mail: Mail, mails: list[Mail]) -> bool:
    index = 0
    while index < len(mails) and mails[index] is not mail:
        index += 1
    return index < len(mails)
