"""Counts the lines of DIR/in by user. Arguments: DIR, and the version: first, edited, or by_shop."""
import sys

from gostorm import Builtin, Topology, stream

directory, version = sys.argv[1:3]
source = Builtin.spec("json_lines", name="pay" if version == "first" else "sales", path=f"{directory}/in", follow=True, poll=0.05, fields=["user", "shop"])


class Payments(Topology):
    config = {"topology.workers": 2}
    rows = stream(source)
    if version != "first":
        rows.group_by("shop").count("n").parallelism(2).to(Builtin.spec("file", name="shops", path=f"{directory}/shops", format="list"))
    counts = rows.group_by("shop" if version == "by_shop" else "user").count("n").parallelism(3)
    counts.to(Builtin.spec("file", name="users", path=f"{directory}/out", format="list"))
