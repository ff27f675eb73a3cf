"""The job as a flow."""
from fee import with_fee

from gostorm import Builtin, Topology, stream


class Totals(Topology):
    config = {"gstorm.time.field": "at"}
    orders = stream(Builtin.spec("json_lines", path="orders.json", fields=["at", "user", "cents"]))
    totals = orders.each(with_fee, "due").group_by("user").tumbling_window(60).aggregate(total="sum(due)")
    totals.to(Builtin.spec("file", path="out.json"))
