"""A queue gets 100 messages a second, and a bolt handles 25."""
import time

from gostorm import Spout, Topology, bolt


class Queue(Spout):
    outputs = ["n"]
    began, offset = time.monotonic(), 0

    def next_tuple(self) -> None:
        end = int(100 * (time.monotonic() - self.began))
        self.report_metric("lag", end - self.offset)
        if self.offset < end:
            self.offset += 1
            self.emit([self.offset], tup_id=self.offset)


@bolt(outputs=[])
def geo(n: int) -> None:
    time.sleep(0.04)


class Lagging(Topology):
    config = {"topology.max.spout.pending": 20}
    clicks = Queue.spec()
    geo = geo.spec(inputs=[clicks])
