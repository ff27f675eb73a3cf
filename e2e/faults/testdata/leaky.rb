# Adds up the numbers from 1 to ARGV[0] by their last digit, in a bolt that leaks. The environment chooses the fault:
# LEAK is the kilobytes lost for each tuple, HUGE the number that needs a gigabyte, and WAIT keeps the spout from finishing.
require "gstorm"

class Numbers < Gstorm::Spout
  output_fields :digit, :n
  on_init { @n = 0 }
  on_position { @n }
  on_seek { |position| @n = position }
  on_send { @n < Integer(ARGV[0]) ? [(@n += 1) % 10, @n] : (finish unless ENV["WAIT"]) }
end

class Sum < Gstorm::Bolt
  output_fields :digit, :sum
  state(:sum) { 0 }
  on_init { @leaked = [] }
  on_receive(emit: false) do |t|
    @leaked << ("x" * (t.n.to_s == ENV["HUGE"] ? 1 << 30 : Integer(ENV.fetch("LEAK", 0)) << 10))
    self.sum += t.n
    emit key, sum
  end
end

class Total < Gstorm::Bolt
  on_init { @sums = Hash.new(0) } # not state, so a restart would show
  on_receive(emit: false) { |t| @sums[t.digit] = [@sums[t.digit], t.sum].max }
  on_close { puts "total #{@sums.values.sum}" }
end

class Leaky < Gstorm::Topology
  spout Numbers, id: "numbers"
  bolt(Sum, id: "sum") do
    from "numbers", fields: :digit
    set "topology.component.resources.onheap.memory.mb", 64
  end
  bolt(Total, id: "total") { from "sum" }
  configure("leaky") { max_spout_pending 20 }
end
