# Emits the numbers from 1 to the first argument, at most 200 a second. Each is written to a file in the folder of the second
# argument before it is acked. More numbers follow while there is a file with the name of that folder and ".more".
require "gstorm"

class Numbers < Gstorm::ReliableSpout
  output_fields :n

  def each_tuple
    1.step do |n|
      break if n > Integer(ARGV[0]) && !File.exist?("#{ARGV[1]}.more")

      sleep 0.005
      yield n
    end
  end
end

class Pass < Gstorm::Bolt
  output_fields :n
  on_receive { |t| [[t.n]] }
end

class Sink < Gstorm::Bolt
  on_init { @file = File.open(File.join(ARGV[1], "sink-#{Process.pid}"), "a").tap { |f| f.sync = true } }
  on_receive(emit: false) { |t| @file.puts(t.n) }
end

class Crew < Gstorm::Topology
  spout Numbers
  bolt(Pass, parallelism: 2) { from Numbers }
  bolt(Sink, parallelism: 3) { from Pass, fields: :n }
  configure do
    max_spout_pending 500
    set "topology.workers", 3
  end
end
