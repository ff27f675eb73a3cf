# frozen_string_literal: true

# Measures the library without gstorm: the CPU time of a task's process for each tuple that a bolt gets or a spout emits. Several
# copies of the library are measured in turn:
#
#   ruby bench/bench.rb [-n ROUNDS] [-w split,emit] [LIB...]
#
# For instance, before and after a change:
#
#   git worktree add /tmp/before main
#   ruby bench/bench.rb /tmp/before/adapters/ruby/lib lib

require "json"
require "optparse"
require "tempfile"

# Sends prepared tuples to a task of components.rb.
class Bench
  TOPOLOGY = File.join(__dir__, "components.rb")
  SENTENCES = File.readlines(File.join(__dir__, "../../../bench/components/sentences.txt"), chomp: true).freeze
  WORDS = SENTENCES.flat_map(&:split).freeze
  UMLAUTS = SENTENCES.map { |sentence| sentence.tr("aou", "äöü") }.freeze

  # name => component, the texts that it gets (nil: it is a spout), and the number of tuples
  WORK = {
    "split" => ["split", SENTENCES, 20_000],
    "split_utf8" => ["split", UMLAUTS, 20_000],
    "each" => ["each", SENTENCES, 20_000],
    "emit" => ["emit", SENTENCES, 20_000],
    "flow" => ["sentences.flat_map_word", SENTENCES, 20_000],
    "steps" => ["sentences.flat_map_word_filter_map_word", SENTENCES, 20_000],
    "count" => ["count", WORDS, 40_000],
    "running" => ["running", WORDS, 20_000],
    "kept" => ["kept", WORDS, 20_000],
    "spout" => ["sentences", nil, 40_000],
    "lines" => ["lines", nil, 40_000],
    "positions" => ["positions", nil, 40_000]
  }.freeze

  # What gstorm tells the tasks of flows; see spec/flows.md.
  WORD = { source: "sentences", emits: ["word"] }.freeze
  STEPS = {
    "sentences.flat_map_word" => { last: "sentences flat_map word 1", steps: [WORD] },
    "sentences.flat_map_word_filter_map_word" => { last: "sentences flat_map word filter map word 1", steps: [WORD] * 3 }
  }.freeze

  PER_FRAME = 64
  PENDING = 1000

  def initialize(library)
    @boot = File.join(File.expand_path(library), "gstorm/boot.rb")
  end

  # Returns the microseconds per tuple.
  def measure(work)
    component, texts, count = WORK.fetch(work)
    Tempfile.create("seconds") do |seconds|
      texts ? feed(component, texts, count, seconds) : pull(component, count, seconds)
      Float(seconds.read) / count * 1e6
    end
  end

  private

  def feed(component, texts, count, seconds)
    frames = (@frames ||= {})[[texts, count]] ||= Array.new(count / PER_FRAME) { |i| batch(texts, i * PER_FRAME) }.join
    Tempfile.create("frames") do |file|
      file << frame(handshake(component)) << states(texts) << frames
      file.flush
      wait(start(component, in: file.path, out: File::NULL, err: seconds.path), seconds)
    end
  end

  # A tuple of each text, and the answer to the question of a bolt with state. The others ignore it.
  def states(texts)
    all = texts.uniq
    rows = all.map { |text| [text] }
    frame("first" => 1, "comp" => "sentences", "stream" => "default", "task" => 1, "batch" => rows) + frame("command" => "values", "values" => [{}] * all.size)
  end

  def batch(texts, first)
    rows = Array.new(PER_FRAME) { |i| [texts[(first + i) % texts.size]] }
    frame("first" => first + 1, "comp" => "sentences", "stream" => "default", "task" => 1, "batch" => rows)
  end

  # Takes tuples from a spout, and acks them with the next command.
  def pull(component, count, seconds)
    input, to = IO.pipe
    from, output = IO.pipe
    pid = start(component, in: input, out: output, err: seconds.path)
    [input, output].each(&:close)
    to << frame(handshake(component))
    read(from)
    to << frame("command" => "activate")
    read(from)
    ids = []
    while count.positive?
      to << frame("command" => "next", "id" => "", "n" => PENDING, "acks" => ids)
      ids = emitted(from)
      count -= ids.size
      ids.compact!
    end
    to.close
    IO.copy_stream(from, File::NULL)
    wait(pid, seconds)
  end

  def emitted(from)
    ids = []
    loop do
      message = read(from)
      message["emits"]&.each { |group| group["tuples"].each { |id, *rows| rows.each { ids << id } } }
      return ids if message["sync"] || message["command"] == "sync"
    end
  end

  def read(from) = JSON.parse(from.gets("\nend\n", chomp: true))
  def frame(message) = "#{JSON.generate(message)}\nend\n"

  def handshake(component)
    outputs = %w[count running kept].include?(component) ? %w[word count] : ["text"]
    { "conf" => {}, "gstorm" => { "v" => 1, "features" => %w[finished busy error_at batch level end state position] },
      "context" => { "taskid" => 2, "componentid" => component, "task->component" => { "1" => "sentences", "2" => component },
                     "source->stream->fields" => { "sentences" => { "default" => [component.include?(".") ? "sentence" : "text"] } },
                     "source->stream->grouping" => { "sentences" => { "default" => { "type" => "FIELDS", "fields" => ["text"] } } },
                     "stream->outputfields" => { "default" => outputs },
                     "stream->target->grouping" => { "default" => { "sink" => { "type" => "SHUFFLE" } } } } }
  end

  def start(component, **pipes)
    spawn({ "GSTORM_STEPS" => STEPS[component]&.to_json }, RbConfig.ruby, "--disable-gems", @boot, "task", TOPOLOGY, "--component", component, **pipes)
  end

  def wait(pid, errors)
    _, status = Process.wait2(pid)
    abort "#{errors.read}measuring stops, because the task has failed with #{@boot}: #{status}" unless status.success?
  end
end

rounds = 5
works = Bench::WORK.keys
OptionParser.new do |options|
  options.on("-n ROUNDS", Integer) { |n| rounds = n }
  options.on("-w WORK,...", Array) { |names| works = names }
end.parse!
libraries = ARGV.empty? ? [File.expand_path("../lib", __dir__)] : ARGV
benches = libraries.map { |library| Bench.new(library) }

puts "us of CPU time per tuple: median of #{rounds} rounds (least)", ["", *libraries].join("\t")
works.each do |work|
  times = Array.new(rounds) { benches.map { |bench| bench.measure(work) } }.transpose.map(&:sort)
  puts [work, *times.map { |all| format("%.2f (%.2f)", all[rounds / 2], all.first) }].join("\t")
end
