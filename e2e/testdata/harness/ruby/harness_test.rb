# The topologies are in the file of their tests.
require "minitest/autorun"
require "gstorm/minitest"
require "tmpdir"

class Events < Gstorm::Spout
  output_fields :user, :n
  on_send { raise "the spout must not run" }
end

class Tally < Gstorm::Bolt
  output_fields :user, :total, :calls, :items
  state(:total, ttl: 100) { 0 }
  list_state :items, ttl: 100
  on_init { @calls = 0 }
  on_receive do |t|
    items << t.n
    timer :quiet, after: 60
    [key, self.total += t.n, @calls += 1, items.size]
  end
  on_timer(:quiet) { emit key, total, "quiet", 0 }
end

class Batch < Gstorm::Bolt
  output_fields :size
  on_batch(every: 10) { |_, tuples| tuples.size }
end

class Slow < Gstorm::Bolt
  output_fields :ratio
  concurrency 4
  on_receive { |t| sleep(0.02) && 1.0 * t.n / t.n } # the work that the harness has to wait for
end

class Save < Gstorm::Writer
  on_write { |tuples, _| File.write(ARGV[0], tuples.map { |t| "#{t.user}\n" }.join, mode: "a") }
end

{ Tallies: Tally, Batches: Batch, Ratios: Slow, Saves: Save }.each do |name, subject|
  topology = Object.const_set(name, Class.new(Gstorm::Topology))
  topology.spout Events
  topology.bolt(subject) { from Events, fields: :user }
end

class HarnessTest < Minitest::Test
  include Gstorm::Testing::Assertions

  def test_timers_and_ttls_follow_the_clock_in_order
    start_topology(Tallies, start: Time.utc(2020)).send_to(:events, ["a", 1], ["a", 2]).clear.advance_clock(59.999)
    assert_equal({ quiet: Time.utc(2020, 1, 1, 0, 1) }, harness.timers(:tally, "a"))
    refute_emitted :tally
    harness.advance_clock(0.001).send_to(:events, ["a", 4]).advance_clock(1000).send_to(:events, ["a", 5])
    assert_emitted [["a", 3, "quiet", 0], ["a", 7, 3, 3], ["a", 7, "quiet", 0], ["a", 5, 4, 1]], :tally, ordered: true
    assert_equal Time.utc(2020) + 1060, harness.now
  end

  def test_a_restart_keeps_state_and_loses_memory
    start_topology(Tallies).send_to(:events, ["a", 1]).restart.send_to(:events, ["a", 2])
    assert_emitted [["a", 1, 1, 1], ["a", 3, 1, 2]], :tally
    assert_state [1, 2], :tally, :items, "a"
  end

  def test_a_tuple_that_keeps_raising_becomes_a_dead_letter
    start_topology(Tallies, allow_errors: true, config: { "gstorm.retry.max" => 3 }).send_to(:events, ["a", "x"], ["a", 1])
    refute_emitted :tally
    harness.advance_clock(1)
    assert_equal [["tally", %w[a x], 3]], harness.dead_letters.map { |l| [l.component, l.tuple, l.failures] }
    assert_equal [["harness_test.rb", 19]] * 3, harness.errors.map { |e| [e.file, e.line] }
    assert_state [1], :tally, :items, "a"
  end

  def test_batches_wait_for_their_tick
    start_topology(Batches).send_to(:events, ["a", 1], ["b", 1]).advance_clock(9)
    refute_emitted :batch
    harness.advance_clock(1).send_to(:events, ["a", 1]).restart.send_to(:events, *[["a", 1]] * 3).finish
    assert_emitted [[2], [1], [3]], :batch, ordered: true
  end

  def test_a_step_waits_for_threads_and_nan_is_an_error
    start_topology(Ratios).send_to(:events, *[["a", 2]] * 6)
    assert_emitted [[1.0]] * 6, :slow
    assert_match(/ratio is NaN/, assert_raises(Gstorm::Testing::ComponentFailed) { harness.send_to(:events, ["a", 0]) }.message)
    assert_raises(Gstorm::EmitError) { harness.send_to(:events, ["a", Float::NAN]) }
  end

  def test_a_writer_is_captured_unless_it_is_to_run
    Dir.mktmpdir do |dir|
      start_topology(Saves, args: ["#{dir}/out"]).send_to(:events, ["a", 1])
      assert_received [["a", 1]], :save
      start_topology(Saves, args: ["#{dir}/out"], run: :save).send_to(:events, ["b", 1]).send_to(:events, ["c", 1])
      assert_equal "b\nc\n", File.read("#{dir}/out")
    end
  end

  def test_mistakes
    start_topology(Tallies).send_to(:events, ["a", 1])
    assert_match(/did you mean "total"/, assert_raises(KeyError) { harness.state(:tally, :totl, "a") }.message)
    assert_match(/lacks the field "n"/, assert_raises(ArgumentError) { harness.send_to(:events, user: "a") }.message)
    assert_raises(Minitest::Assertion) { refute_emitted :tally }
    assert_raises(Minitest::Assertion) { assert_emitted [{ missing: nil }], :tally }
    assert_raises(Minitest::Assertion) { assert_state nil, :tally, :total, "a" }
    harness.close
    assert_raises(Gstorm::Testing::Failed) { harness.now }
    assert_match(/no such file/, assert_raises(Gstorm::Testing::Failed) { start_topology("missing.rb") }.message)
  end
end
