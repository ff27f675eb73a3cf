# frozen_string_literal: true

require "test_helper"

# How flows become components, and mistakes in them. e2e/cli/flows_test.go runs them.
class FlowTest < Minitest::Test
  include TopologySource

  HEAD = <<~RUBY
    require "gstorm"
    class Posts < Gstorm::Spout
      output_fields :user, :text
      on_send { finish }
    end
    class Save < Gstorm::Bolt
      on_receive { |t| t }
    end
    class T < Gstorm::Topology
  RUBY
  # The line of the first statement after the head.
  FIRST = HEAD.lines.size + 1

  MISTAKES = {
    "stream(Posts).project(:txt)" => "project: there is no field txt, did you mean text? (there are: user, text)",
    "stream(Posts).each(:text) { 1 }" => "each: there is a field text already",
    "stream(Posts).map { 1 }" => "map needs the names of its fields: map(:word)",
    "stream(Posts).map(:a)" => "map needs a block",
    "stream(Posts).sum(:text)" => "sum needs a window: tumbling_window(60)",
    "stream(Posts).top(3, by: :text)" => "top needs a window",
    "stream(Posts).tumbling_window(5).top(3, by: :txt)" => "top: there is no field txt, did you mean text?",
    "stream(Posts).tumbling_window(5).map(:n) { 1 }" => "map can't follow a window: aggregate it first",
    "stream(Posts).group_by(:user).parallelism(3)" => "parallelism is about the step before it",
    "a = stream(Posts); a.merge(a.map(:n) { 1 }).filter { true }" => "the merged flows have different fields",
    "stream(Builtin[\"lines\", path: \"a\"]).filter { true }" => "filter has to know the fields of lines: name them with output_fields"
  }.freeze

  # The ids of the components that a topology's body makes, each with those of its inputs.
  def components(body)
    described = describe("#{HEAD}#{body}\nend")
    described.topology["components"].to_h { |each| [each["id"], each["inputs"].map { |input| input["from"] }] }
  end

  def test_steps_are_one_bolt_until_others_need_their_tuples
    expected = { "posts" => [], "save" => ["posts.each_size"], "save_2" => ["posts.project_word"], "posts.flat_map_word_filter" => ["posts"],
                 "posts.each_size" => ["posts.flat_map_word_filter"], "posts.project_word" => ["posts.flat_map_word_filter"] }
    assert_equal expected, components(<<~RUBY)
      words = stream(Posts).flat_map(:word) { |t| t.text.split }.filter(&:word)
      words.each(:size) { |t| t.word.size }.to Save
      words.project(:word).to Save
    RUBY
  end

  def test_components_of_the_topology_can_begin_and_end_flows
    assert_equal({ "first" => [], "kept" => ["first"] }, components(<<~RUBY))
      stream(spout(Posts, id: :first, parallelism: 2)).to bolt(Save, id: :kept)
    RUBY
  end

  def test_mistakes_have_their_line
    MISTAKES.each do |line, message|
      problem = problem("#{HEAD}#{line}\nend")
      assert problem.start_with?("topology.rb:#{FIRST}: error: #{message}"), problem
    end
  end
end
