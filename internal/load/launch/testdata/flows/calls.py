import json
import sys

from gostorm import Bolt, Spout, Topology, stream


class Source(Spout):
    def next_tuple(self):
        self.finish()


class Sink(Bolt):
    def process(self, tup):
        pass


def spec(base, name, *fields):
    return type(base.__name__, (base,), {"outputs": list(fields)}).spec(name=name)


def call(flows, op, on, names, number, other):
    if op == "stream":
        return stream(spec(Source, *names))
    flow = flows[on]
    if op == "to":
        return flow.to(spec(Sink, *names))
    if op in ("map", "flat_map", "each", "filter", "peek", "aggregate", "persistent_aggregate"):
        return getattr(flow, op)(lambda *_: None, *names)
    if op == "aggregates":
        return flow.aggregate(**{name: "count()" for name in names})
    if op == "join":
        return flow.join(flows[other], on=names, within=number or None, table=not number, left=number == 30)
    arguments = {"parallelism": [number], "tumbling_window": [number], "sliding_window": [number, 10], "top": [number, *names],
                 "merge": [flows[other]], "state_query": [flows[other], *names]}
    return getattr(flow, "global_" if op == "global" else op)(*arguments.get(op, names))


class Calls(Topology):
    config = {"gstorm.time.field": "at"}
    flows = []
    with open(sys.argv[1]) as file:
        for line in file:
            flows.append(call(flows, *json.loads(line)))
