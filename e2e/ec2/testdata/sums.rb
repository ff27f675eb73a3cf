# Adds up 1 to 20,000 by last digit, and writes each running sum to the directory ARGV[0]. It is slow, and stops short of the end, until ARGV[0]/go exists.
require "gstorm"

OUT = ARGV[0]

class Numbers < Gstorm::Spout
  output_fields :key, :n
  on_init { @n = 0 }
  on_position { @n }
  on_seek { |n| @n = n }
  on_send do
    fast = File.exist?("#{OUT}/go")
    sleep 0.1 unless fast # so that the numbers outlast the timeout of the tests
    [(@n += 1) % 10, @n] if @n < (fast ? 20_000 : 19_000)
  end
end

class Sum < Gstorm::Bolt
  output_fields :key, :n, :sum
  state(:sum) { 0 }
  on_receive { |t| [t[:key], t[:n], self.sum += t[:n]] }
end

class Save < Gstorm::Writer
  on_write do |tuples, commit|
    path = "#{OUT}/#{commit.to_s.tr("/", "_")}"
    File.write(part = "#{path}.#{rand(1 << 60)}", tuples.map { |t| "#{t[:key]} #{t[:n]} #{t[:sum]}\n" }.join)
    File.rename(part, "#{path}.rows")
  end
end

class Sums < Gstorm::Topology
  spout Numbers
  bolt(Sum, parallelism: 2) { from Numbers, fields: :key }
  bolt(Save) { from Sum, fields: :key }
end
