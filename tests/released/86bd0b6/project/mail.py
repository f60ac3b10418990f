"""A lossy network with two message types."""

from quorate import Bool, Message, Model, Network, action, invariant, require


class Mail(Model):
    Letter = Message(urgent=Bool())
    Parcel = Message(urgent=Bool())
    network = Network(Letter, Parcel, duplicates=False, loss=True, capacity=2)

    @action
    def send(self):
        require(len(self.network) == 0)
        self.network.send(self.Letter(urgent=True))
        self.network.send(self.Parcel(urgent=True))

    @invariant
    def at_most_two(self):
        return len(self.network) <= 2
