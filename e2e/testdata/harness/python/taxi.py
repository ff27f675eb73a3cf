"""Three of Flink's training exercises on taxi rides. The fourth is examples/13-long-ride-alerts."""
from gostorm import Bolt, Builtin, Grouping, State, Topology, stream


def topic(name, *fields):
    return Builtin.spec("kafka", brokers=["broker.invalid:9092"], topics=[name], format="json", fields=list(fields))


def in_city(lon, lat):
    return -74.05 <= lon <= -73.7 and 40.5 <= lat <= 41.0


class RideCleansing(Topology):
    rides = topic("rides", "ride", "start", "end")
    stream(rides).filter(lambda start, end: in_city(*start) and in_city(*end)).name("in_city")


class Pair(Bolt):
    outputs = ["ride", "driver", "tip"]
    driver = State()
    tip = State()

    def process(self, tup):
        if tup.component == "fares":
            self.tip = tup.tip
        elif tup.event == "start":
            self.driver = tup.driver
        if self.driver is not None and self.tip is not None:
            self.emit([self.key, self.driver, self.tip])
            self.driver = self.tip = None


class RidesAndFares(Topology):
    rides = topic("rides", "ride", "event", "driver")
    fares = topic("fares", "ride", "tip")
    pair = Pair.spec(inputs={rides: Grouping.fields("ride"), fares: Grouping.fields("ride")}, par=2)
    save = Builtin.spec("kafka", inputs=[pair], brokers=["broker.invalid:9092"], topic="paid")


class HourlyTips(Topology):
    config = {"gstorm.time.field": "at", "gstorm.time.lag.secs": 60}
    fares = topic("fares", "driver", "tip", "at")
    stream(fares).group_by("driver").tumbling_window(3600).aggregate(tips="sum(tip)").name("sums").top(1, by="tips").name("best")
