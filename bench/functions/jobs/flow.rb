# The job as a flow.
require "gstorm"
require_relative "fee"

class Totals < Gstorm::Topology
  configure { set "gstorm.time.field", "at" }

  orders = stream(Builtin["json_lines", path: "orders.json", fields: %w[at user cents]]) { output_fields :at, :user, :cents }
  totals = orders.each(:due) { |t| with_fee(t.cents) }.group_by(:user).tumbling_window(60).aggregate(total: "sum(due)")
  totals.to Builtin["file", path: "out.json"]
end
