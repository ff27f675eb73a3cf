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

    n = @next
    @next += 1
    ["k#{n % 7}", n, 1_000_000_000 + n]
  end
end

class Purses < Gstorm::Bolt
  # Fails once for each name.
  def fault(name, exits: false)
    name = "#{__FILE__}.#{name}"
    return if File.exist?(name)

    File.write(name, "")
    exits ? exit!(1) : raise(name)
  end

  output_fields :key, :sum
  state(:sum) { 0 }
  on_receive(emit: false) do |t|
    timer :payday, after: 100 if sum.zero?
    self.sum = (sum * 31 + t.n) % 1_000_003 + 1
    emit key, sum
    fault("tuple-#{t.n}", exits: t.n == 485) if (t.n % 97).zero?
  end
  on_timer(:payday) do
    emit key, -sum
    fault("timer-#{sum}") if (sum % 5).zero?
    self.sum = nil
  end
end

class Timers < Gstorm::Topology
  spout Numbers
  bolt(Purses, parallelism: 2) { from Numbers, fields: :key }
end
