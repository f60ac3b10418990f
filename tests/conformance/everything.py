"""A model with a variable of every type, and helpers that generate random values and permute their nodes."""

from quorate import Bag, Bool, Int, Map, Message, Model, Network, Node, Option, Record, Seq, Set
from quorate.language.types import (
    BagType,
    MapType,
    MapValue,
    NodeType,
    OptionType,
    RecordType,
    RecordValue,
    SeqType,
    SetType,
    UnionType,
)


class Everything(Model):
    """A variable of each kind of type, narrow and wide, that names nodes and not."""

    N = Node(3)
    Other = Node(2)
    Rank = Node(2, symmetric=False)
    Vote = Message(src=N, term=Int(-2, 2))
    Reply = Message(src=N, dst=N)
    Stop = Message()
    Entry = Record(by=Option(N), when=Int(0, 9))
    Call = Record(by=N, to=N, about=Option(Other), when=Int(0, 4))
    View = Record(first=Seq(N, 2), then=Seq(N, 2))
    flag = Bool(init=False)
    least = Int(-5, 70, init=0)
    leader = Option(N, init=None)
    ranks = Map(Rank, Int(0, 9), init=0)
    votes = Map(N, Option(N), init=None)
    heard = Map(N, Set(N), init=set())
    next_index = Map(N, Map(N, Int(0, 3)), init=0)
    across = Map(N, Map(Other, Bool()), init=False)
    log = Map(N, Seq(Entry, 5), init=())
    queue = Seq(N, 3, init=())
    few = Set(Entry, capacity=2, init=set())
    many = Bag(Entry, 3, init=())
    # wide, with room for others in their last words
    calls = Set(Call, init=set())
    views = Set(View, init=set())
    network = Network(Vote, Reply, Stop)
    ordered = Network(Reply, order="fifo", capacity=2)


def gathered(kind, items):
    """Return `items` as a value of the set, bag or sequence type `kind`."""
    return kind.check(set(items) if isinstance(kind, SetType) else items)


def drawn(kind, choose):
    """Return a random value of type `kind`."""
    match kind:
        case OptionType():
            return drawn(kind.of, choose) if choose.random() < 0.7 else None
        case RecordType():
            return RecordValue(kind, tuple(drawn(field, choose) for field in kind.fields.values()))
        case UnionType():
            return drawn(choose.choice(kind.options), choose)
        case MapType():
            return MapValue(kind, tuple(drawn(kind.value_type, choose) for _ in kind.key_type.values()))
        case SetType() | BagType() | SeqType():
            most = kind.max_len if isinstance(kind, SeqType) else kind.capacity or 4
            return gathered(kind, [drawn(kind.element, choose) for _ in range(choose.randint(0, most))])
    return kind.unrank(choose.randrange(kind.cardinality))


def renamed(kind, value, names):
    """Apply the node permutation `names` to a value."""
    match kind:
        case NodeType():
            return names.get(value, value)
        case OptionType():
            return None if value is None else renamed(kind.of, value, names)
        case RecordType():
            fields = zip(kind.fields.values(), value._items, strict=True)
            return RecordValue(kind, tuple(renamed(field, item, names) for field, item in fields))
        case UnionType():
            return renamed(next(option for option in kind.options if option.name == value._type.name), value, names)
        case MapType():
            pairs = [(renamed(kind.key_type, k, names), renamed(kind.value_type, v, names)) for k, v in value.items()]
            return MapValue(kind, tuple(dict(pairs)[key] for key in kind.key_type.values()))
        case SetType() | BagType() | SeqType():
            return gathered(kind, [renamed(kind.element, one, names) for one in value])
    return value
