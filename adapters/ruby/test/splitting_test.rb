# frozen_string_literal: true

require "test_helper"
require "gstorm/protocol/pure_code"

# A pure split has a loop of its own, which must not change what a task sends.
class SplittingTest < Minitest::Test
  include TopologySource
  include Batches

  PURE = [
    "t.word.split.map { |word| [word] }", "t[:word].downcase.scan(/[[:alpha:]]+/).map { [_1] }", "t.word.split(',').map(&:strip).reject(&:empty?)",
    "t.word.split.map { |word| [\"\#{t.word.size}:\#{word}\"] } if t.word && !t.word.start_with?('#')", "[[t.word]]",
    "t.word.to_s.start_with?('a, b') ? t.word.split : t.word", "t.word.to_s.start_with?('a, b') ? [[t.word]] : t.word",
    "t.word.split.map { |word| word == 'pair' ? [word, word] : [word] }", "t.word.split.map { |word| word == 'pair' ? [/x/] : [word] }"
  ].freeze

  IMPURE = [
    "@text", "$text", "TEXT", "outer", "t.word.split.map { outer }", "emit t.word", "self", "t.word.chop!", "t.word << 'x'", "t.word.split.pop",
    "t.word.split.map(&:clear)", "t.word.send(:chop!)", "t.word.instance_eval('1')", "t.word.unknown", "t.word[0] = 'x'", "t.word.split rescue @text"
  ].freeze

  # Most rows are plain, so that the others are among rows that the loop handles together.
  ODD_ROWS = [
    "", "one", "# comment", "caf\u00e9, th\u00e9", "\"quoted\" \\ \"],[\"", nil, 7, { "__b64" => "/yBh" }, [], [[]], [["a"], ["b"]], [["a"], "b"], [[1]], ["a", nil],
    false, "a pair", [%w[a b]]
  ].freeze
  ROWS = ODD_ROWS.flat_map { |row| [*Array.new(99) { |i| "a, b #{i}" }, row].rotate(-10) }.freeze

  def pure?(code, fields = ["word"])
    handlers = Class.new
    handlers.class_eval("outer = +''; define_method(:on_receive) { |t| #{code} }; outer", __FILE__, __LINE__)
    Gstorm::PureCode.pure?(handlers.new.method(:on_receive), fields)
  end

  def test_a_handler_is_pure_if_it_changes_nothing_and_reads_only_its_tuple
    assert_empty(PURE.reject { |code| pure?(code) })
    assert_empty(IMPURE.select { |code| pure?(code) })
  end

  def test_the_name_of_a_field_is_no_proof_that_a_call_reads_it
    refute pure?("t.words.pop", %w[words pop])
  end

  # Returns what the task sends for each row, by its id. Each frame has its own source, because the loop gives up on a source.
  def said_by(code, options = "", rows: ROWS, head: "")
    source = <<~RUBY
      require "gstorm"
      #{head}
      class B < Gstorm::Bolt
        on_receive(#{options}) { |t| #{code} }
      end
      class T < Gstorm::Topology
        bolt(B) { from "source" }
      end
    RUBY
    task(source, "b", outputs: { "default" => ["x"] }, inputs: { "source" => ["word"] }, offer: OFFER) do |host|
      writer = Thread.new { rows.each_slice(100).with_index { |words, i| host.write(batch(1 + i * 100, *words).merge("task" => i)) } }
      events = answered(host, rows.size).map { |event| event.is_a?(Hash) ? [event["id"].to_i, event["class"]] : event }
      writer.join
      events.group_by { |event| event.grep(Integer).first }
    end
  end

  PURE.each_with_index do |code, number|
    define_method(:"test_a_pure_handler_sends_the_same_as_any_other_#{number}") do
      ["", "emit: :each"].each { |options| assert_equal said_by("@impure = true; #{code}", options), said_by(code, options) }
    end
  end

  def test_a_result_is_sent_as_it_was_when_the_handler_returned
    reusing = "class String; def upcase = ($text ||= +'').replace(self); end"
    [["[[(@text ||= +'').replace(t.word)]]", ""], ["[[t.word.upcase]]", reusing]].each do |code, head|
      rows = ROWS.grep(String)
      said = said_by(code, rows: rows, head: head)
      assert_equal(rows, rows.each_index.map { |i| said[i + 1].first[1].first })
    end
  end
end
