"""A cart for each visit, which is never deleted."""
from gostorm import Bolt, Builtin, Grouping, State, Topology, Tuple


class Carts(Bolt):
    cart = State(str)

    def process(self, tup: Tuple) -> None:
        self.cart = "x" * 2000


class Growing(Topology):
    config = {"gstorm.state.memory.mb": 200}
    visits = Builtin.spec("generate", rate=100)
    carts = Carts.spec(inputs={visits: Grouping.fields("n")})
