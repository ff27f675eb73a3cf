# Three of Flink's training exercises on taxi rides. The fourth is examples/13-long-ride-alerts.
require "gstorm"

module Taxi
  def self.topic(name, *fields) = Gstorm::Builtin["kafka", brokers: ["broker.invalid:9092"], topics: [name], format: "json", fields: fields]
  def self.in_city?(place) = place[0].between?(-74.05, -73.7) && place[1].between?(40.5, 41.0)
end

class RideCleansing < Gstorm::Topology
  stream(Taxi.topic("rides", "ride", "start", "end"), id: :rides).filter { |t| Taxi.in_city?(t.start) && Taxi.in_city?(t.end) }.name(:in_city)
end

class Pair < Gstorm::Bolt
  output_fields :ride, :driver, :tip
  state :driver
  state :tip

  on_receive(emit: false) do |t|
    if t.component == "fares"
      self.tip = t.tip
    elsif t.event == "start"
      self.driver = t.driver
    end
    next unless driver && tip

    emit key, driver, tip
    self.driver = self.tip = nil
  end
end

class RidesAndFares < Gstorm::Topology
  spout Taxi.topic("rides", "ride", "event", "driver"), id: :rides
  spout Taxi.topic("fares", "ride", "tip"), id: :fares
  bolt(Pair, parallelism: 2) { %i[rides fares].each { |input| from input, fields: :ride } }
  bolt(Builtin["kafka", brokers: ["broker.invalid:9092"], topic: "paid"], id: :save) { from Pair }
end

class HourlyTips < Gstorm::Topology
  stream(Taxi.topic("fares", "driver", "tip", "at"), id: :fares) { event_time :at, lag: 60 }
    .group_by(:driver).tumbling_window(3600).aggregate(tips: "sum(tip)").name(:sums).top(1, by: :tips).name(:best)
end
