"""One customer has four of five orders."""
import time

from gostorm import Builtin, Grouping, Topology, bolt


@bolt(outputs=[])
def price(customer: str) -> None:
    time.sleep(0.02)


class Hot(Topology):
    orders = Builtin.spec("generate", rate=80, fields=[{"customer": ["<b>acme</b>"] * 16 + ["ann", "bob", "cy", "di"]}])
    price = price.spec(inputs={orders: Grouping.fields("customer")}, par=2)
