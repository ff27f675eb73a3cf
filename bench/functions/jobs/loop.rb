# The job as a plain loop, with no guarantees.
require "json"
require "time"
require_relative "fee"

File.open("out.json", "w") do |out|
  totals = Hash.new(0)
  minute = 0
  close = lambda do
    start = Time.at(minute * 60).utc.iso8601
    totals.each { |user, total| out.puts JSON.generate(user: user, window_start: start, total: total) }
    totals.clear
  end
  File.foreach("orders.json") do |line|
    order = JSON.parse(line)
    at = Time.iso8601(order["at"]).to_i / 60
    if at > minute
      close.call
      minute = at
    end
    totals[order["user"]] += with_fee(order["cents"])
  end
  close.call
end
