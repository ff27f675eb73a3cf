import os

from gostorm import Builtin, Topology, stream


def price(units: int) -> int:
    if units % 2 == 0 and os.environ.get("DOWN"):
        raise OSError("the API is down")
    return units * 10


class Prices(Topology):
    config = {"gstorm.retry.max": 1}
    usage = stream(Builtin.spec("json_lines", path="usage.json", fields=["units"]))
    usage.map(price, cents=int).to(Builtin.spec("file", path="cents.txt"))
