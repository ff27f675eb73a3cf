# frozen_string_literal: true

require "test_helper"
require "gstorm"

# A Hash of numbers is copied after each handler, and encoded later. The host must get what it would from encoding it at once.
class StateRecordsTest < Minitest::Test
  EDITS = [
    ->(s) { s["n"] = s["n"].to_i + 1 }, ->(s) { s[:n] = s[:n].to_i.to_f }, ->(s) { s["flag"] = nil }, ->(s) { s["n"] = s.delete("n") },
    ->(s) { s["text"] = +"a" }, ->(s) { s["text"] << "b" if s["text"] }, ->(s) { s["list"] = [] }, ->(s) { s["list"]&.push(1) },
    ->(s) { s["é"] = 1 }, ->(s) { s["big"] = 2**70 }, ->(s) { s.select! { |key, _| key == "n" } }, lambda(&:clear), lambda(&:size)
  ].freeze

  def setup
    @class = Class.new(Gstorm::Bolt) { state(:s) { { "n" => 0 } } }
    restart({})
  end

  def test_each_change_is_the_value_at_the_end_of_its_handler
    random = Random.new(1)
    handled = Array.new(2000) do
      EDITS.sample(random: random).call(@bolt.s)
      [JSON.generate(@bolt.s), change].tap { |text, _| restart("s" => JSON.parse(text)) if random.rand(20).zero? }
    end
    stored = nil
    handled.each do |text, sent|
      stored = sent.is_a?(Array) ? JSON.generate(sent.last) : sent || stored
      assert_equal text, stored
    end
  end

  def test_reading_changes_nothing
    restart("s" => { "n" => 1 })
    2.times do
      @bolt.s["n"]
      assert_nil change
      @bolt.s["n"] += 1
      refute_nil change
    end
  end

  def test_what_would_not_come_back_is_refused
    [->(s) { s[1] = 1 }, ->(s) { s[nil] = 1 }, ->(s) { s["n"] = Float::NAN }, ->(s) { s.default = 0 }, lambda(&:compare_by_identity)].each do |edit|
      restart("s" => { "n" => 1 })
      edit.call(@bolt.s)
      assert_raises(Gstorm::StateError) { change }
    end
  end

  private

  def restart(stored)
    @states = Gstorm::KeyStates.new(@class.states, "k", "k", '["k"]', [])
    @states.load(Gstorm::WireValues.load(JSON.generate(stored)), 1)
    @bolt = @class.allocate
    @bolt.instance_variable_set(:@gstorm_states, @states)
  end

  def change = [].tap { |list| @states.add_changes(list) }[1]
end
