"""Two writers take turns on a shared volume, ordered by a lock service."""

from enum import Enum

from quorate import *


class Stage(Enum):
    IDLE, ATTACHING, ATTACHED, WRITING = range(4)


class SharedVolume(Model):
    Writer = Node(2)
    volume = Party()
    Epoch = Int(0, 3)
    Length = Int(0, 3)

    Attach = Message(src=Writer, dst=volume, epoch=Epoch)
    Attached = Message(src=volume, dst=Writer, epoch=Epoch, length=Length)
    Append = Message(src=Writer, dst=volume, epoch=Epoch, offset=Length)

    granted = Var(Epoch, init=0)
    stage = Map(Writer, Stage, init=Stage.IDLE)
    epoch = Map(Writer, Epoch, init=0)
    offset = Map(Writer, Length, init=0)
    volume_epoch = Var(Epoch, init=0)
    blocks = Seq(Epoch, 3, init=())
    network = Network(Attach | Attached | Append)

    @action(w=Writer)
    def acquire(self, w):
        require(self.stage[w] == Stage.IDLE and self.granted < 3)
        self.granted += 1
        self.epoch[w] = self.granted
        self.stage[w] = Stage.ATTACHING
        self.network.send(self.Attach(src=w, dst=self.volume, epoch=self.granted))

    @receive(Attach)
    def on_attach(self, m):
        require(m.epoch >= self.volume_epoch)
        self.network.send(self.Attached(src=m.dst, dst=m.src, epoch=m.epoch, length=len(self.blocks)))

    @receive(Attached)
    def on_attached(self, m):
        w = m.dst
        require(self.stage[w] == Stage.ATTACHING and m.epoch == self.epoch[w])
        self.offset[w] = m.length
        self.stage[w] = Stage.ATTACHED

    @action(w=Writer)
    def write(self, w):
        require(self.stage[w] == Stage.ATTACHED and self.offset[w] < 3)
        self.stage[w] = Stage.WRITING
        self.network.send(self.Append(src=w, dst=self.volume, epoch=self.epoch[w], offset=self.offset[w]))

    @receive(Append)
    def on_append(self, m):
        require(m.epoch >= self.volume_epoch)
        self.volume_epoch = m.epoch
        if m.offset < len(self.blocks):
            self.blocks[m.offset] = m.epoch
        else:
            self.blocks.append(m.epoch)

    @action(w=Writer)
    def release(self, w):
        require(self.stage[w] != Stage.IDLE)
        self.stage[w] = Stage.IDLE

    @step_invariant
    def append_only(old, new):
        """A stored block never changes."""
        return new.blocks[: len(old.blocks)] == old.blocks
