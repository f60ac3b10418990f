"""The double-spend race (Nakamoto, "Bitcoin: A Peer-to-Peer Electronic Cash System", 2008, section 11; Rosenfeld,
"Analysis of Hashrate-Based Double Spending", 2014).
"""

from __future__ import annotations

from quorate import Bool, Int, Model, Param, Random, action, chance, invariant, reachable, require


class DoubleSpend(Model):
    """A merchant delivers after some confirmations, while an attacker mines a chain without the payment.

    The attacker finds each block with probability equal to his share of the hash rate. After delivery he continues
    until his chain is as long as the public one. As in Nakamoto's paper, he mines one block before paying, which breaks
    the tie. Catching up from far behind is so unlikely that the point where he gives up hardly matters.
    """

    idea = "Probabilistic models"

    percent = Param(10, minimum=1, maximum=50, doc="the attacker's share of all computing power")
    confirmations = Param(6, minimum=1, maximum=100, doc="blocks that the merchant waits for")
    hopeless = Param(40, minimum=1, maximum=1000, doc="deficit, in blocks, at which the attacker gives up")

    confirmed = Int(0, confirmations, init=0)
    # The public chain's lead, in blocks
    behind = Int(0 - confirmations - 1, hopeless, init=0)

    @action(by_attacker=Random(Bool(), {True: percent / 100}))
    def find_block(self, by_attacker):
        """Either the attacker mines a secret block, or the public chain grows by one block."""
        require(not self.is_reversed() and self.behind < self.hopeless)
        if by_attacker:
            self.behind -= 1
        else:
            self.behind += 1
            self.confirmed = min(self.confirmed + 1, self.confirmations)

    def is_reversed(self):
        """Return whether the attacker has caught up after delivery, or is certain to be level at delivery."""
        return (self.confirmed == self.confirmations and self.behind <= 0) or self.behind < -self.confirmations

    @invariant
    def public_chain_has_the_confirmations(self):
        """Before delivery, the public chain's lead is at most the number of confirmations so far."""
        return self.behind <= self.confirmed or self.confirmed == self.confirmations

    @reachable
    def payment_can_be_reversed(self):
        """The payment can be reversed despite its confirmations."""
        return self.is_reversed()

    @chance
    def payment_is_reversed(self):
        """The attacker catches up, and the merchant has lost the goods."""
        return self.is_reversed()
