from gostorm import Builtin, Topology, bolt, stream


@bolt()
def report(city):
    print(city)


class Base(Topology):
    numbers = stream(Builtin.spec("generate"))
    last = numbers.group_by("n").persistent_aggregate(lambda last, n: n, "last").parallelism({"local": 2})


class Derived(Base):
    Base.last.peek(print)


class WrongFunction(Topology):
    stream(Builtin.spec("generate")).filter(lambda n, m: n)


class WrongBolt(Topology):
    stream(Builtin.spec("generate")).count("cty").to(report)
