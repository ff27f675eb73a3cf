# The floor of a split in Ruby: the handler of word_count.rb in a loop over gstorm's batches, without a library.
# It checks no value, survives no exception, and sends nothing before the end of a batch.
require "json"

Tuple = Struct.new(:sentence)

def split(tuple) = tuple.sentence.split.map { |word| [word] }

def say(message) = $stdout.write(JSON.generate(message), "\nend\n")

$stdout.sync = true
$stdin.gets("\nend\n")
say(pid: Process.pid, gstorm: { v: 1, features: %w[batch columns] })
$stdin.each_line do |line|
  next if line == "end\n"

  first, rows = JSON.parse(line).values_at("first", "batch")
  next say(command: "sync") unless rows

  id = first - 1
  tuples = rows.map { |row| [id += 1, 1, split(Tuple.new(row[0])).transpose[0]] }
  say(command: "batch", emits: [{ tuples: tuples }], acks: [[first, id]])
end
