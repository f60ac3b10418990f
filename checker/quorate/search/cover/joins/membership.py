"""The test of whether a complete search stands for a state of the model. Only second opinions use it."""

from dataclasses import dataclass, field

from quorate.codegen.native.primitives import Words
from quorate.codegen.native.tables import has_bit
from quorate.search.cover.joins.keys import JoinKey
from quorate.search.cover.joins.mail import BAG, NO_LINK, Mail
from quorate.search.cover.joins.main_loop import JoinEngine
from quorate.search.cover.joins.networks import HAS_COPIES
from quorate.search.cover.joins.queue_sets import QueueSet, queues_at


@dataclass
class MembershipTest:
    """The network of a key must have the messages of the state, apart from any that are dead by what is known now."""

    engine: JoinEngine
    mails: list[Mail] = field(default_factory=list)

    def covers(self, state: Words, codes: Words, count: int) -> bool:
        """The `count` codes have the messages of each queue in order."""
        engine = self.engine
        for actor in engine.parts.actors:
            engine.parts.reset_dead_fields(actor, state)
        key = engine.store.find(state)
        if not key.network.room:
            return False
        engine.successors.join.begin(key.network)
        for permutation in engine.store.permutations:
            self.mails.clear()
            for index in range(count):
                self.mails.append(engine.prober.index.of(codes[index]).images[permutation])
            if self._has_queues(key) and self._has_messages(key):
                return True
        return False

    def _has_queues(self, key: JoinKey) -> bool:
        link = 0
        links = self.engine.successors.join.links
        while link < links and self._accepts(key, link, queues_at(key.network.queues, link), 0):
            link += 1
        return link == links

    def _accepts(self, key: JoinKey, link: int, queues: QueueSet, position: int) -> bool:
        """Return True if a set has the queue of a link from some `position` on, without some dead messages."""
        while position < len(self.mails) and self.mails[position].link != link:
            position += 1
        if position == len(self.mails):
            return queues.has_empty
        mail = self.mails[position]
        for index in range(queues.count):
            if queues.head(index) is mail and self._accepts(key, link, queues.rest(index), position + 1):
                return True
        return self.engine.dead.is_dead(key, mail) and self._accepts(key, link, queues, position + 1)

    def _has_messages(self, key: JoinKey) -> bool:
        dead = self.engine.dead
        join = self.engine.successors.join
        for index in range(len(self.mails)):
            mail = self.mails[index]
            if not join.has(mail):
                if mail.link == NO_LINK and not dead.is_dead(key, mail):
                    return False
                continue
            for earlier in range(index):
                other = self.mails[earlier]
                if self._are_apart(key, mail, other) and not dead.is_dead(key, mail) and not dead.is_dead(key, other):
                    return False
        return True

    def _are_apart(self, key: JoinKey, mail: Mail, other: Mail) -> bool:
        join = self.engine.successors.join
        place = mail.target_place - join.first_place
        if mail is other:
            return mail.rule.form == BAG and not key.network.entry(place)[0] & HAS_COPIES
        return join.has(other) and has_bit(key.network.apart_from(place), other.target_place - join.first_place)
