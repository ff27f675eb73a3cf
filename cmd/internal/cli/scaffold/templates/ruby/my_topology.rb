# Adds up each user's paid orders per hour:
#
#   gstorm run my_topology.rb
#   gstorm run my_topology.rb --state checkpoints     the next run resumes where this run has ended
require "bigdecimal"
require "timeout"
require "gstorm"

class MyTopology < Gstorm::Topology
  configure "my_topology"

  # When your code fails, an outage is waited out, and a bad row becomes a dead letter.
  retry_on Timeout::Error, Errno::ECONNREFUSED
  dead_letter_on KeyError

  # `gstorm builtins` lists other sources and sinks, such as kafka and postgres.
  order = { at: Time, user: String, amount: BigDecimal, status: String }
  source = Builtin["json_lines", path: File.join(__dir__, "orders.jsonl"), fields: order.keys, types: order]

  stream(source, id: :orders) { event_time :at, lag: 60 }
    .select { |t| t.status == "paid" }
    .group_by(:user).tumbling_window(3600).sum(:amount).name(:hourly)
    .to Builtin["file", path: "-", format: "json"], id: :output
end
