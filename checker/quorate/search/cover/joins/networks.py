"""The joined network of a key, and the join of a successor's network into it.

A joined network has a set of queues for each link, the messages that may be in flight, and the pairs of them that are
*apart*: never in flight together. It stands for every network that has only such queues and messages, and no such pair.
"""

from dataclasses import dataclass

from quorate.codegen.native.primitives import (
    Small,
    Words,
    clear_words,
    copy_into,
    free_words,
    new_words,
    reinterpret,
    set_bits,
    words_from,
)
from quorate.codegen.native.tables import add_bit, has_bit, remove_bit
from quorate.search.cover.joins.mail import NO_LINK, Mail, mail_at
from quorate.search.cover.joins.queue_sets import QueueAlgebra, QueueSet, queues_at

HAS_COPIES = 1 << 32
"""The flag of a message in a bag that may have several copies of it."""
MAX_PLACES = 1 << 24


@dataclass
class JoinedNetwork:
    """A set of queues for each link, and `count` messages. A network without `room` stands for none.

    The entry at a message's *place* has the message with its flag, and then a bitset of the places that are apart from
    it. The place `count` always exists, and is apart from none.
    """

    queues: Words
    entries: Words
    count: Small = 0
    room: Small = 0
    stride: Small = 0

    def entry(self, place: int) -> Words:
        return words_from(self.entries, place * self.stride)

    def mail(self, place: int) -> Mail:
        return mail_at(self.entries, place * self.stride)

    def apart_from(self, place: int) -> Words:
        return words_from(self.entries, place * self.stride + 1)

    def make_room(self, links: int, room: int) -> None:
        stride = 1 + (room + 63) // 64
        queues = new_words(links + room * stride)
        entries = words_from(queues, links)
        if self.room:
            copy_into(queues, self.queues, links)
            for place in range(self.count):
                copy_into(words_from(entries, place * stride), self.entry(place), self.stride)
            free_words(self.queues, links + self.room * self.stride)
        self.queues = queues
        self.entries = entries
        self.room = room
        self.stride = stride

    def release(self, links: int) -> None:
        if self.room:
            free_words(self.queues, links + self.room * self.stride)
        self.count = 0
        self.room = 0


@dataclass
class NetworkJoin:
    """A join of one successor into a `target`: `begin`, add each queue and each message, and `finish`.

    `present` has the target's places of the successor's messages, and `origins` their places in the source.
    """

    algebra: QueueAlgebra
    links: int
    target: JoinedNetwork
    renamed: Words
    present: Words
    origins: Words
    first_place: int = 0
    old_count: int = 0
    has_grown: bool = False

    def begin(self, target: JoinedNetwork) -> None:
        # Counting from a new number invalidates the places of the last target.
        self.first_place += MAX_PLACES
        self.target = target
        self.old_count = target.count
        self.has_grown = False
        for place in range(target.count):
            target.mail(place).target_place = self.first_place + place

    def has(self, mail: Mail) -> bool:
        return mail.target_place >= self.first_place

    def add_queues(self, link: int, queues: QueueSet | None) -> None:
        old = queues_at(self.target.queues, link)
        united = self.algebra.united(old, queues)
        if united is not old:
            self.target.queues[link] = reinterpret(united)
            self.has_grown = True

    def add_mail(self, mail: Mail, origin: int, flag: int) -> None:
        target = self.target
        if not self.has(mail):
            if target.count + 1 == target.room:
                target.make_room(self.links, target.room + target.room // 4 + 2)
            mail.target_place = self.first_place + target.count
            target.entry(target.count)[0] = reinterpret(mail)
            target.count += 1
            self.has_grown = True
        place = mail.target_place - self.first_place
        if flag & ~target.entry(place)[0]:
            target.entry(place)[0] |= flag
            self.has_grown = True
        add_bit(self.present, place)
        self.origins[place] = origin

    def finish(self, source: JoinedNetwork) -> bool:
        """Join the pairs, and return True if the target has grown. A pair stays apart if, on each side, it is apart or
        one of its messages is absent."""
        # The target's room can exceed the number of all messages, for which `present` is allocated.
        words = (self.target.count + 63) // 64
        for word in range(words):
            for bit in set_bits(self.present[word]):
                place = 64 * word + bit
                if place < self.old_count:
                    self._join_old_pairs(place, source.apart_from(self.origins[place]))
                else:
                    self._add_new_pairs(place, source.apart_from(self.origins[place]))
        clear_words(self.present, words)
        return self.has_grown

    def _join_old_pairs(self, place: int, apart_in_source: Words) -> None:
        apart = self.target.apart_from(place)
        for word in range(place // 64 + 1):
            others = apart[word] & self.present[word]
            if word == place // 64:
                others &= (1 << place % 64) - 1
            for bit in set_bits(others):
                other = 64 * word + bit
                if not has_bit(apart_in_source, self.origins[other]):
                    remove_bit(apart, other)
                    remove_bit(self.target.apart_from(other), place)
                    self.has_grown = True

    def _add_new_pairs(self, place: int, apart_in_source: Words) -> None:
        target = self.target
        link = target.mail(place).link
        for other in range(place):
            # The set of a link's queues already relates its messages.
            if link != NO_LINK and target.mail(other).link == link:
                continue
            if not has_bit(self.present, other) or has_bit(apart_in_source, self.origins[other]):
                add_bit(target.apart_from(place), other)
                add_bit(target.apart_from(other), place)
