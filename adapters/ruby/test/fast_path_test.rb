# frozen_string_literal: true

require "test_helper"
require "set"

# Tasks have to send the same messages on the fast paths, which most tuples of a batch take, and on the slow path.
class FastPathTest < Minitest::Test
  include TopologySource
  include Batches

  # Return values of handlers. t is the tuple, @first the first tuple.
  VALUES = [
    "nil", "false", "true", "0", "[]", "[[]]", "[nil]", "[[nil], [false], [1.5]]", "'text'", "['text']", "[['a'], ['b']]", "[['a'], 'b']",
    "[['a'], ['b', 'c']]", "[['a'], []]", "[[['a']]]", "{ a: 1 }", "[{ 'a' => [1, nil] }]", "2**70", "-1.0e-9", "Float::NAN", "[[1], [Float::INFINITY]]",
    ":symbol", "['a', :b]", "t", "t.values", "Time.at(0, in: 'UTC')", "Object.new", "[t.word].freeze", "'x'.dup.freeze", "Text.new('sub')", "Set[1]",
    "\"caf\\u00e9 \\u{1F600} \\u2028\"", "\"caf\\xE9\"", "\"caf\\xE9\".b", "\"caf\\xC3\\xA9\".b", "\"caf\\u00e9\".encode('ISO-8859-1')",
    "\"caf\\u00e9\".encode('UTF-16LE')", "'abc'.dup.force_encoding('UTF-16LE')", "%(\"quoted\" \\\\ \\n\\t\\0\\x1f\\x7f/</script>)", "'x' * 70_000",
    "Array.new(300) { |i| [i.to_s] }", "[['a'], ['b'], :c]", "%w[a b]", "['a', '\"],[\"']", "%w[a \\\\]", "['a', \"caf\\u00e9\"]", "['a', Text.new('sub')]",
    *["['c']", "[:c]", "[1]", "[nil]", "[['c']]", "[]", "['c', 'd']", "'c'", "[Time.at(0, in: 'UTC')]", "[Text.new('sub')]", "[\"caf\\u00e9 \\\"\"]", "[\"caf\\xE9\"]",
      "[\"caf\\xE9\".b]", "[\"caf\\u00e9\".encode('ISO-8859-1')]", "[Object.new]", "[Set[1]]", "[{ a: Time.at(0, in: 'UTC') }]", "[Float::NAN]", "[2**70]",
      "[Date.new(2026, 3, 2)]", "[Own.new]"].map { |last| "[['a'], ['b'], #{last}]" },
    *["Time.at(0, in: 'UTC')", "Object.new", "1.5", "['c']", "Own.new"].map { |last| "['a', #{last}]" }
  ].freeze

  # Other statements in handlers.
  DOINGS = [
    "%s.then { |value| emit value }", "emit 'one'; emit %s; 'ignored'", "emit %s, stream: :late; nil", "emit %s, anchor: false; nil",
    "emit %s, anchor: [@first, t]; nil", "emit %s, task: 4; nil", "emit %s, 2; nil"
  ].freeze

  ODD = [
    "ack(t); 'after an ack'", "fail(t); 'after a fail'", "ack(@first); 'x'", "fail(@first); 'x'", "emit 'before'; raise 'oh'", "raise ArgumentError",
    "Integer('x')", "no_such_method", "raise NotImplementedError", "def self.deeper = deeper; deeper", "log.info 'text'; 'x'", "emit; nil",
    "Thread.new { emit 'thread' }.join; nil", "Thread.new { emit 'thread', anchor: t; ack(t) }.join; 'x'", "emit 'x', stream: :none; nil",
    "(@kept ||= []) << t; @kept.each { |kept| fail(kept) }; nil", "text = +'changed'; emit text; text << ' later'; nil", "return 'returned'",
    *["ack(t)", "fail(t)", "emit 'before'", "ack(@first)", "log.info 'text'", "nil", "nil"].map { |before| "#{before}; [['a'], ['b'], ['c']]" },
    "(@text ||= +'') << 'x'; [[@text]] * 3", "@text << 'y'; [[@text]] * 3", "[Object.new.to_json.size.positive?]"
  ].freeze

  CODES = [*VALUES, *DOINGS.flat_map { |doing| VALUES.map { |value| format(doing, value) } }, *ODD].freeze

  # Returns the task's messages for CODES, grouped by tuple. fast: false replaces the fast paths by the slow one.
  def said_to_all(options, fast:)
    source = <<~RUBY
      require "gstorm"
      require "set"
      class Text < String; def to_json(*) = '"own"'; end
      class Own; def to_json(*) = "12,50"; end
      Gstorm::BoltCollector.prepend(Module.new { def answer(*) = false; def emit_text(*) = false }) unless #{fast}
      class B < Gstorm::Bolt
        on_receive(#{options}) { |t| @first ||= t; eval(t.word) }
      end
      class T < Gstorm::Topology
        bolt(B) { from "source" }
      end
    RUBY
    task(source, "b", outputs: { "default" => ["x"], "late" => %w[y] }, inputs: { "source" => ["word"] }, offer: OFFER) do |host|
      CODES.each_slice(50).with_index { |codes, i| host.write(batch(1 + i * 50, *codes)) }
      host.close_input
      host.status
      events = []
      host.messages[1..].each { |message| message["command"] == "batch" ? unpack(message, events) : events << message.except("msg") }
      events.group_by { |event| about(event) }
    end
  end

  # The tuple to which an event belongs.
  def about(event)
    return event["id"]&.to_i if event.is_a?(Hash)

    event.first.is_a?(Symbol) ? event.last : event.first
  end

  ["", "ack: false", "anchor: false", "emit: false", "emit: :each", "stream: :late"].each do |options|
    define_method(:"test_handlers_say_the_same_either_way_#{options.delete(" ")}") do
      expected = said_to_all(options, fast: false)
      got = said_to_all(options, fast: true)
      CODES.each_with_index { |code, i| assert_equal [code, expected.delete(i + 1)], [code, got.delete(i + 1)] }
      assert_equal expected, got # events without an anchor, or with several
    end
  end

  # Statements in spouts.
  SENDING = [
    *VALUES, "[7, 'with an id']", "[nil, 'without']", "[[7, 1], 'x']", "[7]", "emit 'x'", "emit 'x', id: 7; 'ignored'", "emit 1, id: false", "emit 'x', id: :a, stream: :late",
    "emit Float::NAN, id: 7", "emit 1, 2", "emit 'x', task: 4", "emit 'before'; raise 'oh'", "raise 'oh'", "Thread.new { emit 'thread', id: 8 }.join; nil",
    "text = +'changed'; emit text, id: 9; text << ' later'; nil", "emit 'last'; finish", "raise StopIteration"
  ].freeze

  # Returns the spout's messages after a next for each of SENDING, and after the acks or fails of these tuples.
  def said_by_spout(base, options, fast:)
    source = <<~RUBY
      require "gstorm"
      require "set"
      class Text < String; def to_json(*) = '"own"'; end
      class Own; def to_json(*) = "12,50"; end
      Gstorm::SpoutCollector.prepend(Module.new { def emit_plain(*) = false }) unless #{fast}
      class S < Gstorm::#{base}
        SENDING = #{SENDING.inspect}
        Tuple = Struct.new(:word, :values)
        def t = Tuple.new("word", [1])
        on_send(#{options}) { eval(SENDING[(@n = @n.to_i + 1) - 1] || "finish") }
        on_ack { |id| log.info "ack \#{id.inspect}" }
        on_fail { |id| log.info "fail \#{id.inspect}" }
      end
      class T < Gstorm::Topology
        spout S
      end
    RUBY
    task(source, "s", outputs: { "default" => ["x"], "late" => %w[y] }, offer: OFFER) do |host|
      SENDING.map do |code|
        sent = credit(host, 1)
        ids = sent.grep(Array).map(&:first).grep(Integer)
        [code, sent.map { |event| event.is_a?(Array) ? event.map { |part| part.is_a?(Integer) && ids.include?(part) ? :id : part } : event },
         credit(host, 0, (ids.size.odd? ? :acks : :fails) => ids)]
      end
    end
  end

  %w[Spout ReliableSpout].product(["", "reliable: true", "stream: :late", "emit: false"]) do |base, options|
    define_method(:"test_spouts_say_the_same_either_way_#{base}_#{options.delete(" ")}") do
      said_by_spout(base, options, fast: false).zip(said_by_spout(base, options, fast: true)) { |expected, got| assert_equal expected, got }
    end
  end
end
