# A topology whose bolt computes all the time, for tests of profiles.
require "gstorm"

class Numbers < Gstorm::ReliableSpout
  output_fields :n
  def each_tuple = (1..).each { |n| yield n }
end

class Work < Gstorm::Bolt
  on_receive(emit: false) { |t| compute(t.n) }

  def compute(n)
    100_000.times.sum { |i| i ^ n }
  end
end

class BusyRuby < Gstorm::Topology
  spout Numbers
  bolt(Work) { from Numbers }
  configure { max_spout_pending 10 }
end
