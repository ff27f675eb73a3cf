require "gstorm"

class Numbers < Gstorm::Spout
  output_fields :key, :n, :at
  event_time :at
  on_init { @next = 0 }
  on_position { @next }
  on_seek { |position| @next = position }
  on_send do
    finish if @next == 1000
    next if @next == 1000

    sleep 0.001
    n = @next
    @next += 1
    ["k#{n % 7}", n, 1_000_000_000 + n]
  end
end

class Purses < Gstorm::Bolt
  output_fields :key, :sum
  state(:sum) { 0 }
  on_receive(emit: false) do |t|
    timer :payday, after: 100 if sum.zero?
    self.sum += t.n
  end
  on_timer(:payday) { emit key, sum; self.sum = nil }
end

class Timers < Gstorm::Topology
  spout Numbers
  bolt(Purses, parallelism: 2) { from Numbers, fields: :key }
end
