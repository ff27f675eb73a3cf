"""The job as a plain loop, with no guarantees."""
import json
from collections import defaultdict
from datetime import datetime, timezone

from fee import with_fee

with open("orders.json") as orders, open("out.json", "w") as out:
    totals, minute = defaultdict(int), 0

    def close():
        start = datetime.fromtimestamp(minute * 60, timezone.utc).isoformat()
        for user, total in totals.items():
            out.write(json.dumps({"user": user, "window_start": start, "total": total}) + "\n")
        totals.clear()

    for line in orders:
        order = json.loads(line)
        at = datetime.fromisoformat(order["at"]).timestamp() // 60
        if at > minute:
            close()
            minute = at
        totals[order["user"]] += with_fee(order["cents"])
    close()
