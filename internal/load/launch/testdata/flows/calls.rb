require "json"
require "gstorm"

class Source < Gstorm::Spout
  on_send { finish }
end

class Sink < Gstorm::Bolt
  on_receive { |t| t }
end

class Calls < Gstorm::Topology
  configure { set "gstorm.time.field", "at" }

  flows = []
  File.foreach(ARGV[0]) do |line|
    op, on, names, number, other = JSON.parse(line)
    flow = flows[on]
    flows << case op
             when "stream" then stream(Source, id: names[0]) { output_fields(*names.drop(1)) }
             when "to" then flow.to(Sink, id: names[0]) { output_fields(*names.drop(1)) }
             when "map", "flat_map", "each", "filter", "peek", "aggregate", "persistent_aggregate" then flow.send(op, *names) { nil }
             when "aggregates" then flow.aggregate(**names.to_h { |name| [name, "count()"] })
             when "parallelism", "tumbling_window" then flow.send(op, number)
             when "sliding_window" then flow.sliding_window(number, 10)
             when "top" then flow.top(number, by: names[0])
             when "merge" then flow.merge(flows[other])
             when "state_query" then flow.state_query(flows[other], names[0])
             when "join" then flow.join(flows[other], on: names, within: number.nonzero?, table: number.zero?, left: number == 30)
             else flow.send(op, *names)
             end
  end
end
