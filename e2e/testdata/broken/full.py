"""A cache takes nearly all the memory that its bolt declares."""
from gostorm import Builtin, Topology, bolt

cache: list[bytes] = []


@bolt(outputs=[])
def lookup(n: int) -> None:
    with open("/proc/self/status") as status:
        used = next(int(line.split()[1]) for line in status if line.startswith("RssAnon:"))
    if used < 57 * 1024:
        cache.append(b"x" * (1 << 20))


class Full(Topology):
    ids = Builtin.spec("generate", rate=20)
    lookup = lookup.spec(inputs=[ids], config={"topology.component.resources.onheap.memory.mb": 64})
