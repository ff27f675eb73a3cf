from gostorm import Builtin, Topology, stream


class Numbers(Topology):
    numbers = stream(Builtin.spec("generate", count=5)).shuffle()
    numbers.filter(lambda n: n > 2).each(lambda t: t.n * 2, "twice")
