from gostorm import Builtin, Topology, stream


class Hours(Topology):
    sales = stream(Builtin.spec("json_lines", path="sales-*.json", fields=["at", "n"], event_time="at"))
    sales.tumbling_window(3600).sum("n", "total").to(Builtin.spec("sqlite", path="py.db", table="hours", upsert="window_start"))
