# frozen_string_literal: true

require "test_helper"

# Runs the examples of the README.
class ReadmeTest < Minitest::Test
  include TopologySource

  EXAMPLES = File.read(File.expand_path("../README.md", __dir__)).scan(/^```ruby\n(.+?)^```/m).flatten
  SOURCE = EXAMPLES.first

  def test_it_is_described
    described = describe(SOURCE)

    assert_equal "word_count", described.topology["name"]
    assert_empty described.topology["problems"]
  end

  def test_the_components_with_state
    clicks = "class Clicks < Gstorm::Spout\noutput_fields :user, :item\non_send { nil }\nend\n"
    described = describe("require 'gstorm'\n#{clicks}#{EXAMPLES[1]}#{EXAMPLES[3]}\nclass Carts\nspout Clicks\nspout Lines\nend")
    assert_equal({ "gstorm.state" => { "items" => { "ttl" => 7200 } } }, described.component("cart")["config"])
    assert_empty described.topology["problems"]
  end

  def test_the_bolt_with_timers
    described = describe("require 'gstorm'\n#{EXAMPLES[2]}\nclass Carts < Gstorm::Topology\nbolt(Cart) { from 'clicks', fields: :user }\nend")
    assert_equal({ "gstorm.state" => { "items" => {} }, "gstorm.timers" => true, "gstorm.timers.names" => ["abandoned"] },
                 described.component("cart")["config"])
  end

  def test_its_components_work
    one, two = write("one.txt", "a b\n"), write("two.txt", "c\n")
    task(SOURCE, "lines", outputs: { "default" => ["line"] }, args: [one, two]) do |host|
      assert_equal [["a b"], ["c"], nil], 3.times.map { host.command("next").first["tuple"] }
      assert_includes host.messages, { "command" => "finished" }
    end
    task(SOURCE, "count", inputs: { "source" => ["word"] }, outputs: { "default" => %w[word count] }) do |host|
      host.handle("a")
      assert_equal ["a", 2], host.handle("a").first["tuple"]
      host.finish
      assert_equal "2 a\n", host.stdout
    end
  end
end
