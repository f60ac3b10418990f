"""Invariant inference benchmark for `benchmarks/lemmas.py`: stock."""

from quorate import Bool, Int, Map, Model, Node, Param, Var, action, invariant, require


class Stock(Model):
    """Shoppers reserve items, then buy or release them. Sales never exceed the initial stock."""

    shoppers = Param(2, minimum=1, maximum=64)
    items = Param(3, minimum=1, maximum=1000)
    Shopper = Node(shoppers)
    Amount = Int(0, items + 1)
    opened = Bool(init=False)
    shelf = Var(Amount, init=0)
    basket = Map(Shopper, Amount, init=0)
    sold = Var(Amount, init=0)

    @action
    def open(self):
        require(not self.opened)
        self.opened = True
        self.shelf = self.items

    @action(s=Shopper)
    def reserve(self, s):
        require(self.shelf > 0)
        self.shelf -= 1
        self.basket[s] += 1

    @action(s=Shopper)
    def give_back(self, s):
        self.shelf += self.basket[s]
        self.basket[s] = 0

    @action(s=Shopper)
    def buy(self, s):
        self.sold += self.basket[s]
        self.basket[s] = 0

    @invariant
    def not_oversold(self):
        return self.sold <= self.items
