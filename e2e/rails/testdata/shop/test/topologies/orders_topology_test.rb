require "test_helper"
require "gstorm/minitest"

# With PARALLEL_WORKERS, Rails gives each worker a database of its own.
class OrdersTopologyTest < ActiveSupport::TestCase
  include Gstorm::Testing::Assertions
  self.use_transactional_tests = false
  parallelize workers: 1

  test "the bolt writes to the database of the test" do
    start_topology(OrdersTopology)
    Order.cache do # as in each test of Rails 8
      assert_equal [], Order.pluck(:id)
      harness.send_to(:numbers, [7, 0])
      assert_equal [7], Order.pluck(:id)
    end
  end

  test "errors begin at the line of the application" do
    start_topology(MistakesTopology, allow_errors: true).send_to(:numbers, [1], [2])

    assert_equal [["app/topologies/mistakes_topology.rb", 5], ["app/topologies/mistakes_topology.rb", 6]], harness.errors.map { |e| [e.file, e.line] }.uniq.sort
    assert_empty harness.errors.map(&:message).grep(%r{gstorm/boot|execution_wrapper|\A/})
  end

  test "durations are seconds" do
    bolt = Class.new(Gstorm::Bolt) do
      state :n, ttl: 5.minutes
      on_tick(0.5.seconds) { nil }
      on_timer(:due) { nil }
      configure { message_timeout_secs 1.hour }
    end
    assert_equal '[0.5,3600,{"n":{"ttl":300}}]', JSON.generate(bolt.component_config.values_at("topology.tick.tuple.freq.secs", "topology.message.timeout.secs", "gstorm.state"))
    assert_instance_of Integer, bolt.new.timer(:due, after: 1.day)
    assert_equal({ "length" => 1.5 }, Gstorm::Builtin["window", length: 1.5.seconds].implementation["options"])
  end

  test "months and years are no durations" do
    flow = Class.new(Gstorm::Topology).stream(OrdersTopology::Numbers)
    [-> { flow.tumbling_window(1.month) }, -> { flow.dedupe(within: 1.year + 1.day) }, -> { Gstorm::Builtin["window", length: 1.month] },
     -> { Class.new(Gstorm::Bolt) { on_window(length: 1.month) { nil } } }, -> { Class.new(Gstorm::Bolt) { state :n, ttl: 1.year } }].each do |declare|
      assert_includes assert_raises(ArgumentError, &declare).message, "months and years differ in length"
    end
  end

  test "the hashes of tuples keep symbols through Active Support" do
    hash = Gstorm::WireValues.load('{"a":{"b":1},"email":2}')
    assert_equal [%w[a], %w[a], 2, 1], [hash.without(:email).keys, hash.dup.slice!(:email).keys, hash.with_defaults(email: 0)[:email], hash.deep_merge(a: { c: 2 })[:a][:b]]
    assert_equal({ a: { b: 1 }, email: 2 }, hash.deep_symbolize_keys)
  end
end
