# Stores 300 sales with the generated SalesWriter, whose process is killed once before its commit and once after it.
# It is not in app, which production loads completely, because that writer does not exist at first.
class SalesTopology < Gstorm::Topology
  class Numbers < Gstorm::ReliableSpout
    output_fields :n
    def each_tuple = 300.times { |n| yield n }
  end

  class Killed < SalesWriter
    def on_write(tuples, commit)
      super
      die_once("killed_before_commit")
    end

    def on_receive(tuple)
      super
      die_once("killed_after_commit")
    end

    def die_once(mark)
      return if File.exist?(mark)

      File.write(mark, "")
      Process.kill("KILL", Process.pid)
    end
  end

  spout Numbers
  bolt(Killed) { from Numbers }
end
