require "gstorm"

class Events < Gstorm::ReliableSpout
  output_fields :id, :at
  event_time :at, lag: 1

  def each_tuple
    1000.times do |id|
      sleep 0.001
      yield id, 1_000_000_000 + (id / 10) - (id % 2)
    end
  end
end

class Before < Gstorm::Bolt
  output_fields :id
  on_receive { |t| [t.id] }
end

class Together < Gstorm::Bolt
  output_fields :start, :ids
  on_window(length: 10) { |w, tuples| [w.start.to_i, tuples.map(&:id)] }
end

class Behind < Gstorm::Bolt
  output_fields :start, :ids
  on_receive { |t| [t.start, t.ids] }
end

class Killed < Gstorm::Topology
  spout Events
  bolt(Before) { from Events, :shuffle }
  bolt(Together) { from Before, :global }
  bolt(Behind) { from Together, :global }
end
