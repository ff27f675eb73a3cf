# The floor of a split in Ruby: the handler of word_count.rb in a loop over gstorm's batches, with only what every library has to do.
# It runs the handler as a method of its bolt. It checks and encodes each result at once, because the next call may change the Strings, and
# other values need a conversion. It has no time limit, no emit, ack or fail for the handler, and no other shape of results.
require "json"

Tuple = Struct.new(:sentence)
GENERATOR = JSON::State.new

# The rows of a batch are answered in parts, so that the host sends more before the process waits.
PART = 128

class Split
  define_method(:on_receive) { |t| t.sentence.split.map { |word| [word] } }

  def answer(rows, first)
    id = first - 1
    texts = rows.map do |row|
      words, others = on_receive(Tuple.new(row[0])).transpose
      raise "a result is no list of words" if others || !words.all?(String)

      GENERATOR.generate([id += 1, 1, words])
    end
    $stdout.write(%({"command":"batch","emits":[{"tuples":[#{texts.join(",")}]}],"acks":[[#{first},#{id}]]}\nend\n))
  end
end

def say(message) = $stdout.write(JSON.generate(message), "\nend\n")

$stdout.sync = true
$stdin.gets("\nend\n")
say(pid: Process.pid, gstorm: { v: 1, features: %w[batch columns] })
split = Split.new
$stdin.each_line do |line|
  next if line == "end\n"

  first, rows = JSON.parse(line).values_at("first", "batch")
  next say(command: "sync") unless rows

  0.step(rows.size - 1, PART) { |from| split.answer(rows[from, PART], first + from) }
end
