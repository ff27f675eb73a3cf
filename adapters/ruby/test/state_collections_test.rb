# frozen_string_literal: true

require "test_helper"
require "set"
require "gstorm"
require "support/states"

# Lists, maps, sets and objects as state.
class StateCollectionsTest < Minitest::Test
  include TopologySource

  # One key of a bolt with the state s, and what a host has of it.
  class Key
    attr_reader :stored, :sent

    def initialize(stored = nil, more = {}, &)
      @class = Class.new(Gstorm::Bolt, &)
      @kind = @class.states[0].config["collection"]
      @stored = stored
      @more = more
      @sent = []
      restart
    end

    def s = @bolt.s

    def s=(value)
      @bolt.s = value
    end

    # Also what follows a failure.
    def restart
      @slots = Gstorm::KeySlots.make("k", 0, Gstorm::StateSlots.size(1))
      @class.states[0].slots.load(@slots, Gstorm::WireValues.load(JSON.generate({ "s" => @kind ? @stored&.to_a : @stored, **@more })), 1)
      @bolt = @class.allocate
      @bolt.instance_variable_set(:@gstorm_slots, @slots)
    end

    def ack
      state = @class.states[0].slots
      _, put = state.change(@slots)
      return unless put

      batch = JSON.parse(%({"shapes":#{JSON.generate(state.shapes)},"puts":[#{put.is_a?(String) ? put : JSON.generate(put)}]}))
      @sent << States.without_records(batch)["puts"][0][2]
      @kind ? @sent.last.each { |edit| apply(edit) } : @stored = @sent.last
    end

    def apply(edit)
      return @stored = { "list" => [], "map" => {}, "set" => Set[] }[@kind] if edit.empty?
      return @stored[edit[0], edit[1]] = edit[2..] if @kind == "list"
      return @stored.delete(edit[0]) if edit.size == 1

      @kind == "map" ? @stored.store(*edit) : @stored.add(edit[0])
    end
  end

  # c is the collection, v a value, k a key, and i and j are indexes.
  OPERATIONS = {
    [:list_state, Array] => [
      "c << v", "c.push(1, v, nil)", "c.unshift(v, 2)", "c.concat([v], [3])", "c.pop", "c.shift", "c.pop(j)", "c.shift(j)", "c.first(j) + c.last(j)",
      "[c[i], c.first, c.last]", "[c[i, j], c[i..j], c[..i], c[j...i], c[i..], c[j, i]]", "c[i] = v", "c[i, j] = [v]", "c.insert(i, v)", "c.delete_at(i)", "c.delete(v)",
      "c[i] << j if c[i].is_a?(Array)", "c.pop.then { |x| x << :no if x.is_a?(Array) }", "c.each { |x| x << 1 if x.is_a?(Array) }", "c.reverse!",
      "c.sort_by! { |x| x.to_json }", "c.reject!.with_index { |_, n| n == j }", "c.uniq!", "[c.include?(v), c + [1], c.index(v), [*c], c == [], c.any?]",
      "c.clear if i.zero?", "c.replace(c.last(9))"
    ],
    [:map_state, Hash] => [
      "c[k] = v", "c[k] = v", "c[i.to_s] ||= v", "c.delete(k)", "c.delete(k) { 1 }", "c.fetch(k)", "[c[k], c.fetch(k, 0), c.key?(k), c.keys, c.values]",
      "c[k] << j if c[k].is_a?(Array)", "c.shift unless c.empty?", "c.merge!({ k => v }) { |_, old, _| [old.nil?] }", "c.select { |_, x| x }",
      "c.delete_if { |_, x| x == v }", "c.transform_values! { |x| x == 1 ? 2 : x }", "c.map { |x, y| [y, x] }", "c.clear if i.zero?"
    ],
    [:set_state, Set] => [
      "c << k", "c.add?(i)", "c.delete(k)", "c.delete?(i)", "c.merge([i, j])", "c.subtract([k, j])", "[c.include?(k), c & [i, j], c | [9], c.subset?(Set[i])]",
      "c.delete_if { |x| x == j }", "c.clear if i.zero?"
    ]
  }.freeze

  def copy(value) = Marshal.load(Marshal.dump(value))

  def outcome(operation, collection, arguments)
    result = operation.call(collection, *copy(arguments))
    result.equal?(collection) ? :itself : result
  rescue IndexError, ArgumentError => e
    e.class
  end

  OPERATIONS.each do |(declaration, plain), sources|
    define_method(:"test_a_#{declaration}_behaves_like_#{plain}") do
      operations = sources.to_h { |source| [source, eval("proc { |c, v, k, i, j| #{source} }", binding, __FILE__, __LINE__)] } # rubocop:disable Security/Eval -- own text
      10.times do |seed|
        random = Random.new((Integer(ENV.fetch("GSTORM_SEED", "1")) * 10) + seed)
        key = Key.new { public_send(declaration, :s) }
        kept = plain.new
        300.times do
          model = copy(kept)
          sources.sample(random.rand(1..4), random:).each do |source|
            arguments = [[1, 2.5, "é", nil, [], [[3]], { "a" => 1 }].sample(random:), %w[a b 7 " é].sample(random:), random.rand(-6..6), random.rand(5)]
            assert_equal [outcome(operations[source], model, arguments)], [outcome(operations[source], key.s, arguments)], "seed #{seed}: #{source}"
          end
          if random.rand(5).zero?
            key.restart
          else
            key.ack
            kept = model
          end
          assert_equal [kept.to_a] * 2, [key.stored.to_a, key.s.to_a], "seed #{seed}"
          key.ack
        end
      end
    end
  end

  def test_a_message_has_all_edits_in_their_order
    source = <<~RUBY
      require "gstorm"
      class B < Gstorm::Bolt
        output_fields :out
        map_state :last
        on_receive { |t| last[:item] = t.item; timer(:t, after: 1); emit last }
        on_timer(:t) {}
      end
      class T < Gstorm::Topology
        bolt(B) { from "source", fields: :user }
      end
    RUBY
    task(source, "b", inputs: { "source" => %w[user item] }, outputs: { "default" => ["out"] }, key: ["user"], offer: States::OFFER) do |host|
      states = States.new
      states.host = host
      states.handle(["u1", 1], ["u1", 2], ["u1", 1], ["u1", 2], ["u1", 1])

      assert_equal [1, 2, 1, 2, 1].map { |n| [{ "item" => n }] }, states.emitted
      assert_equal [[], *[1, 2, 1, 2, 1].map { |n| ["item", n] }], states.batches.flat_map { |batch| batch["puts"].flat_map(&:last) }
    end
  end

  def test_only_changed_entries_are_sent_and_an_assignment_replaces_all
    key = Key.new({ "a" => [1], "b" => [2] }) { map_state(:s) { [] } }
    key.s.values
    key.s["b"] << 3
    key.s[:c] << 4
    key.ack
    key.s = { d: 1 }
    key.ack
    key.s = nil
    key.ack

    assert_equal [[["b", [2, 3]], ["c", [4]]], [[], ["d", 1]], [[]]], key.sent
  end

  def test_a_collection_expires_when_the_host_says
    { -1 => %w[new], 3600 => %w[old new] }.each do |secs, want|
      key = Key.new(["old"], "gstorm.expires.s" => (Time.now.to_i + secs) * 1000) { list_state :s, ttl: 3600 }
      key.s << "new"
      key.ack

      assert_equal want, key.stored
    end
  end

  Cart = Struct.new(:items, :total)

  class Counter
    attr_accessor :n

    def self.from_state(n) = new.tap { |counter| counter.n = n }
    def to_state = n
  end

  def test_a_struct_and_a_class_with_a_conversion_come_back
    cart = Key.new { state(:s, of: Cart) { Cart.new([], 0) } }
    counter = Key.new(5) { state :s, of: Counter }
    counters = Key.new([5]) { list_state :s, of: Counter }
    2.times do
      cart.s.items << "tea"
      [counter.s, counters.s[0]].each { |each| each.n += 1 }
      [cart, counter, counters].each(&:ack).each(&:restart)
    end

    assert_equal Cart.new(%w[tea tea], 0), cart.s
    assert_equal [{ "items" => %w[tea tea], "total" => 0 }, 7, [7]], [cart, counter, counters].map(&:stored)
  end

  def test_a_data_comes_back
    skip "Data needs Ruby 3.2" if RUBY_VERSION < "3.2"
    point = Data.define(:x, :y)
    key = Key.new { state(:s, of: point) { point.new(1, 2) } }
    key.s = key.s.with(x: 3)
    key.ack
    key.restart

    assert_equal point.new(3, 2), key.s
  end

  def test_what_does_not_fit_names_state_and_key
    [
      [Key.new { map_state :s }, ->(key) { key.s[1] = 2 }, "can't have the key 1: the keys of a map are Strings"],
      [Key.new { set_state :s }, ->(key) { key.s << :a }, "can't have the member :a"],
      [Key.new { list_state :s }, ->(key) { key.s << :a }, "can't have :a: JSON has no form for :a (Symbol)"],
      [Key.new { list_state :s }, ->(key) { key.s << "\xff" }, "it is not valid UTF-8"],
      [Key.new { list_state :s }, ->(key) { key.s.tap { key.ack } << 1 }, "is used after the handler"],
      [Key.new { state :s }, ->(key) { key.s = Cart.new }, "declare the state with of: StateCollectionsTest::Cart"],
      [Key.new { state :s, of: Cart }, ->(key) { key.s = 1 }, "can't be 1: it is no StateCollectionsTest::Cart"],
      [Key.new({ "gone" => 1 }) { state :s, of: Cart }, ->(key) { key.s }, "has no member gone"]
    ].each do |key, use, message|
      error = assert_raises(Gstorm::StateError) { [use.call(key), key.ack] }

      assert_match(/\Astate s of key "k".*#{Regexp.escape(message)}/, error.message)
    end
  end

  def test_a_class_without_a_conversion_is_refused
    error = assert_raises(Gstorm::DefinitionError) { Key.new { list_state :s, of: Time } }

    assert_match "state s can't store Time: use a Struct or Data", error.message
  end

  # Each declaration with a step that changes the state and returns a result.
  RESTORED = [
    [proc { state(:s) { Hash.new(0) } }, ->(key, n) { key.s["k#{n}"] += 1 }],
    [proc { state(:s) { Hash.new(0) } }, ->(key, n) { key.s = key.s.merge("k#{n}" => key.s["k#{n}"] + 1).select { true } }],
    [proc { state(:s) { Hash.new { |hash, name| hash[name] = [] } } }, ->(key, n) { key.s["k#{n % 2}"] << n }],
    [proc { state(:s) { Hash.new { |hash, name| hash[name] = Hash.new(0) } } }, ->(key, n) { key.s["a"]["k#{n}"] += 1 }],
    [proc { state(:s) { Hash.new { |hash, name| hash[name] = Hash.new(&hash.default_proc) } } }, ->(key, n) { key.s["a"]["b"]["k#{n}"]["c"] = n }],
    [proc { state(:s) { { total: 0, by: [Hash.new(0.5)] } } }, ->(key, n) { [key.s[:total] += 1, key.s[:by][0][:"k#{n}"] += 1, key.s.keys] }],
    [proc { state :s }, ->(key, n) { key.s = { n: n, before: key.s&.then { |old| [old[:n], old["n"], old.keys] } } }],
    [proc { state(:s, of: Cart) { Cart.new(Hash.new(0), 0) } }, ->(key, n) { key.s.items["k#{n}"] += 1 }],
    [proc { map_state(:s) { Hash.new(0) } }, ->(key, n) { [key.s[:a]["k#{n}"] += 1, key.s.except(:a).size] }]
  ].freeze

  def test_a_restart_changes_nothing
    RESTORED.each do |declaration, step|
      steady, restarted = [false, true].map do |restart|
        key = Key.new(&declaration)
        results = Array.new(4) do |n|
          result = JSON.generate([step.call(key, n)])
          key.ack
          key.restart if restart
          result
        end
        [results, key.stored]
      end
      assert_equal steady, restarted, "line #{step.source_location[1]}"
    end
  end

  def test_what_a_restart_would_change_is_refused_however_late_it_comes
    key = Key.new { state(:s) { Hash.new([]) } }
    200.times do |n|
      key.s["n"] = n
      key.ack
    end
    { -> { key.s[1] = 1 } => "and not 1: use to_s", -> { key.s["a"] = [:b] } => "no form for :b", -> { key.s["a"] = Set[1] } => "use set_state",
      -> { key.s["a"] = Cart.new } => "no form for #<struct", -> { key.s.compare_by_identity } => "compare_by_identity",
      -> { key.s["a"] = Hash.new(0) } => "the default of a Hash", -> { key.s["a"] << 1 } => "the default of a Hash",
      -> { key.s["ä".encode("ISO-8859-1")] = 1 } => 'is ISO-8859-1, not UTF-8: use encode("UTF-8")', -> { key.s["a"] = "ä".b } => "is binary, not UTF-8: use force_encoding",
      -> { key.s["a"] = ["caf\xE9".b] } => "is binary, not UTF-8", -> { key.s["a"] = ["caf\xE9"] } => "is not valid UTF-8 (if it is from a file",
      -> { key.s = { a: 1, "a" => 2 } } => "both as a String and as a Symbol" }.each do |change, message|
      key.restart
      change.call
      assert_match message, assert_raises(Gstorm::StateError) { key.ack }.message
    end
  end

  def test_the_block_of_a_state_without_defaults_is_not_called_for_each_stored_value
    calls = 0
    key = Key.new({ "a" => 1 }) { state(:s) { { "a" => calls += 1 } } }
    3.times do
      key.restart
      key.s
    end
    assert_equal 1, calls
  end
end
