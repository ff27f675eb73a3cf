require "bigdecimal"
require "gstorm"

class Totals < Gstorm::Bolt
  output_fields :user, total: "DECIMAL(9, 2)", since: Time
  state(:account) { { "total" => BigDecimal("0") } }
  on_receive(emit: false) { |t| emit t.user, account["total"] += t.amount, account["since"] ||= t.at }
end

class Typed < Gstorm::Topology
  stream(Builtin["json_lines", path: "orders.json", fields: %i[user amount at], types: { amount: BigDecimal, at: Time }])
    .group_by(:user).to(Totals).to Builtin["file", path: "stored/typed/out.json"]
end
