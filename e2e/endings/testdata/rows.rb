# Writes rows in a way that the test chooses, and comes to an end in another.
require "gstorm"

FOLDER, COUNT, HOW, ENDING, AT = ARGV.then { |folder, count, how, ending, at| [folder, count.to_i, how, ending, at.to_i] }

class Rows < Gstorm::ReliableSpout
  output_fields :n
  def each_tuple = COUNT.times { |n| yield n }
end

class Save < Gstorm::Bolt
  on_init do
    @jobs = Queue.new
    @pool = Array.new(3) { Thread.new { write(@jobs.pop) while true } } if HOW == "pool"
  end

  on_receive do |t|
    end_once(t.n)
    case HOW
    when "direct" then write(t.n)
    when "pool" then @jobs << t.n
    when "thread" then Thread.new { write(t.n) }
    else Process.detach spawn("/bin/sh", "-c", 'sleep 0.01; echo "$1" >> "$2"', "sh", t.n.to_s, "#{FOLDER}/rows")
    end
    nil
  end

  # A pool that is fed by a queue can't be told from one that waits for ever: whoever has one closes it.
  on_close do
    @jobs.close
    @pool&.each(&:join)
  end

  def write(n)
    return Thread.exit if n.nil?

    sleep 0.003
    File.write("#{FOLDER}/rows", "#{n}\n", mode: "a")
  end

  # The first process that comes to the row ends; its successor goes on.
  def end_once(n)
    return if n != AT || ENDING == "none"

    begin
      File.open("#{FOLDER}/ended", File::CREAT | File::EXCL).close
    rescue Errno::EEXIST
      return
    end
    case ENDING
    when "exit" then exit
    when "abrupt" then exit!(0)
    when "kill" then Process.kill(:KILL, Process.pid)
    else Process.kill(:TERM, Process.pid)
    end
  end
end

class Endings < Gstorm::Topology
  spout Rows
  bolt(Save) { from Rows }
end
