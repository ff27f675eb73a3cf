# frozen_string_literal: true

require "test_helper"

# Bolts whose handlers run in threads, and batching bolts with state.
class ThreadsTest < Minitest::Test
  include TopologySource

  OFFER = { "v" => 1, "features" => %w[busy error_at batch state order] }.freeze

  # A tuple whose item is "wait" or "bad" waits for one whose item is the name of its user.
  CART = <<~RUBY
    concurrency 8
    state(:items) { [] }
    on_init { @gates = %w[ann bob].to_h { |user| [user, Queue.new] } }
    on_receive do |t|
      @gates[t.item]&.close
      items << t.item
      emit [key, *items]
      @gates[key].pop if %w[wait bad].include?(t.item)
      raise "no" if t.item == "bad"
    end
  RUBY

  def source(body) = "require 'gstorm'\nclass B < Gstorm::Bolt\noutput_fields :out\n#{body}\nend\nclass T < Gstorm::Topology\nbolt B\nend"

  def bolt(body, **options)
    @values = {}
    @asked = []
    task(source(body), "b", inputs: { "source" => %w[user item] }, outputs: { "default" => ["out"] }, key: ["user"], offer: OFFER, **options) do |host|
      @host = host
      yield
    end
  end

  def give(first, *rows, comp: "source", stream: "default") = @host.write("first" => first, "comp" => comp, "stream" => stream, "task" => 1, "batch" => rows)

  # Reads until these tuples are answered. Returns the emitted values and the failed tuples.
  def answers(*open)
    batches = []
    until open.empty?
      message = @host.read
      answer(message["keys"]) if message["command"] == "get"
      next unless message["command"] == "batch"

      batches << message
      open -= apply(message) + message.fetch("fails", [])
    end
    [batches.flat_map { |batch| emits(batch).flat_map { |_, *rows| rows.flatten(1) } }, batches.flat_map { |batch| batch.fetch("fails", []) }]
  end

  def answer(keys)
    @asked.concat(keys.flatten)
    @host.write("command" => "values", "values" => keys.map { |(key)| @values[key] || {} })
  end

  # Returns the acked tuples, and checks that the emits are anchored to these.
  def apply(batch)
    batch["puts"]&.each { |state, (key), value| (@values[key] ||= {})[state] = value }
    acks = batch.fetch("acks", []).flat_map { |ids| Range.new(*Array(ids).minmax).to_a }
    assert_empty emits(batch).map(&:first).flatten - acks
    acks
  end

  def emits(batch) = batch.fetch("emits", []).flat_map { |group| group["tuples"] }
  def errors = @host.messages.count { |message| message["command"] == "error" }

  def test_a_waiting_call_holds_back_its_own_key_and_its_own_effects
    bolt(CART, conf: { "gstorm.state.cache" => 1 }) do
      give(1, %w[ann wait], %w[ann tea], %w[bob rum], %w[cy jam])
      assert_equal [%w[bob rum], %w[cy jam]], answers(3, 4)[0].sort
      assert_nil @values["ann"]
      give(5, %w[ann egg], %w[bob ann])
      answers(1, 2, 5, 6)
      assert_equal %w[wait tea egg], @values["ann"]["items"]
      assert_equal 1, @asked.count("ann") # although the cache had no room for it
    end
  end

  def test_a_failure_returns_the_later_tuples_of_its_key_until_its_own_resume
    bolt(CART) do
      give(1, %w[ann bad], %w[ann tea], %w[bob bad], %w[cy bob])
      assert_equal [3], answers(3, 4)[1]
      give(5, %w[cy ann])
      assert_equal [1, 2], answers(1, 2, 5)[1]
      @host.write("command" => "resume", "id" => 3)
      give(6, %w[ann jam], %w[bob rum])
      assert_equal [[%w[bob rum]], [6]], answers(6, 7)
      @host.write("command" => "resume", "id" => 1)
      give(8, %w[ann tea])
      assert_equal [[[%w[ann tea]], []], 2], [answers(8), errors]
    end
  end

  def test_no_more_threads_run_than_concurrency_says
    bolt("concurrency 3\non_receive { |_| Thread.current.name }") do
      give(1, *[%w[ann tea]] * 10)
      assert_empty answers(*1..10)[0] - (1..3).map { |n| "gstorm handler #{n}" }
    end
  end

  def test_a_task_with_too_many_waiting_tuples_reads_no_more_and_stays_alive
    bolt(CART) do
      give(1, %w[ann wait], *[["ann", ""]] * 10_000)
      answer(@host.read["keys"])
      assert_equal "sync", @host.read["command"]
      give(10_002, %w[bob ann])
      assert_equal %w[sync] * 3, Array.new(3) { @host.read["command"] }
    end
  end

  def test_other_ways_to_fail_leave_nothing
    { "fail t" => 0, "self.n = :symbol" => 1 }.each do |statement, reported|
      bolt("concurrency 2\nstate(:n) { 0 }\non_receive { |t| self.n += 1; emit 1; #{statement} }") do
        give(1, %w[ann tea], %w[ann jam])
        assert_equal [[[], [1, 2]], {}, reported], [answers(1, 2), @values, errors]
      end
    end
  end

  def test_timers_belong_to_the_key_of_their_call
    bolt("concurrency 2\non_receive { |_| timer :x, after: 1 }\non_timer(:x) { key }") do
      give(1, %w[ann tea], %w[bob rum])
      answers(1, 2)
      assert_equal [["x", ["ann"], 1, 1000], ["x", ["bob"], 2, 1000]], @host.messages.flat_map { |message| message.fetch("timers", []) }.sort
      give(3, ["x", ["bob"]], comp: "__system", stream: "__timer")
      assert_equal [["bob"], []], answers(3)
    end
  end

  def test_a_batch_has_the_state_of_its_key_and_fails_as_a_whole
    bolt("state(:total) { 0 }\non_batch(every: 1) { |key, tuples| emit [key, self.total += tuples.sum(&:item)] }") do
      @values["ann"] = { "total" => 10 }
      give(1, ["ann", 1], ["bob", 1], ["ann", 2], ["bob", nil])
      @host.tick
      assert_equal [[[["ann", 13]], [2, 4]], { "ann" => { "total" => 13 } }], [answers(1, 2, 3, 4), @values]
      give(5, ["ann", 4])
      assert_predicate @host.finish, :success?
      assert_equal [["total", ["ann"], 17]], @host.messages.last["puts"]
    end
  end

  def test_ordered_calls_emit_in_the_order_of_arrival
    body = <<~RUBY
      concurrency 3
      on_init { @gate = Queue.new }
      on_receive do |t|
        @gate.pop.then { |fast| Thread.pass until fast.stop? } if t.item == "slow"
        @gate << Thread.current if t.item == "fast"
        t.item == "bad" ? raise("no") : t.item
      end
    RUBY
    bolt(body, conf: { "gstorm.concurrency.ordered" => true }) do
      give(1, %w[ann slow], %w[ann bad], %w[ann fast])
      assert_equal [%w[slow fast], [2]], answers(1, 2, 3)
    end
  end

  def test_a_bolt_that_acks_by_itself_has_no_threads
    described = describe(source("concurrency 2\non_receive(ack: false) { |_| }"))
    assert_match(/B has concurrency and answers tuples after their handler: leave out ack: false/, text(described.topology["problems"].first))
  end

  def test_a_call_that_takes_too_long_fails_alone
    handler = "on_receive { |t| emit t.item; (Queue.new.pop rescue retry) if t.item == 'slow' }"
    [["", {}], ["state :n", {}], ["", { "gstorm.concurrency.ordered" => true }]].each do |state, conf|
      bolt("concurrency 2\n#{state}\n#{handler}", conf: { "topology.subprocess.timeout.secs" => 0.5, **conf }) do
        give(1, %w[ann slow], %w[bob tea])
        assert_equal [%w[tea], [1]], answers(1, 2)
        error = @host.messages.find { |message| message["command"] == "error" }
        assert_match(/topology.rb:6.*the call took longer than 0.5s: if it needs more time, raise topology.subprocess.timeout.secs/, error["msg"])
        give(3, %w[cy jam], %w[di rum])
        assert_equal %w[jam rum], answers(3, 4)[0].sort
      end
    end
  end

  def test_a_call_that_rescues_its_timeout_still_fails
    bolt("concurrency 2\non_receive { |_| begin; Queue.new.pop; rescue Exception; 1; end }", conf: { "supervisor.worker.timeout.secs" => 0.1 }) do
      give(1, %w[ann slow])
      assert_equal [[], [1]], answers(1)
    end
  end

  def test_a_call_that_can_not_be_interrupted_is_reported_as_hung_after_a_grace
    bolt("concurrency 2\non_receive { |_| Thread.handle_interrupt(Object => :never) { sleep } }", conf: { "topology.subprocess.timeout.secs" => 0.1 }) do
      give(1, %w[ann slow])
      busy = 0
      until busy > 0.1
        @host.heartbeat
        busy = @host.take_until("sync").last.fetch("busy", 0)
      end
      assert_operator busy, :>=, 2
    end
  end
end
