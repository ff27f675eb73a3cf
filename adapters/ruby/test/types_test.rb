# frozen_string_literal: true

require "test_helper"
require "support/states"

# How fields get types, and which values a component receives, emits and stores.
class TypesTest < Minitest::Test
  include TopologySource

  HEAD = <<~RUBY
    require "gstorm"
    require "bigdecimal"
    require "date"
    Order = Struct.new(:user, :amount)
  RUBY
  FIRST = HEAD.lines.size + 1
  AT = "2026-10-25T02:30:00.123456+01:00"

  def source(body) = "#{HEAD}class B < Gstorm::Bolt\n#{body}\nend\nclass T < Gstorm::Topology\nbolt(B) { from 'source', fields: :a }\nend"
  def flow(steps) = "#{HEAD}class T < Gstorm::Topology\nstream(Gstorm::Builtin['lines'])#{steps}\nend"
  def conf(inputs, outputs = {}) = { "gstorm.types" => { "inputs" => { "source" => { "default" => inputs } }, "outputs" => { "default" => outputs } } }
  def outputs(&) = Class.new(Gstorm::Bolt, &).outputs.to_h
  def tuples(messages) = messages.filter_map { |message| message["tuple"] }
  def warnings(messages) = messages.select { |message| message["level"] == 3 }.map { |message| message["msg"] }

  def bolt(body, inputs, outputs = {}, fields: inputs.keys, emits: ["x"], **options, &block)
    task(source(body), "b", inputs: { "source" => fields }, outputs: { "default" => emits }, conf: conf(inputs, outputs), **options, &block)
  end

  def test_fields_keep_their_order_and_get_types
    assert_equal({ "default" => { "fields" => %w[user at n paid price any], "types" => { "at" => "TIMESTAMP", "n" => "BIGINT", "paid" => "BOOLEAN", "price" => "numeric(10,2)" } },
                   "late" => { "fields" => %w[user day], "types" => { "day" => "DATE" } } },
                 outputs { output_fields :user, at: Time, n: Integer, late: [:user, { day: "DATE" }], paid: :boolean, price: "numeric(10,2)", any: Object })
  end

  def test_a_struct_stands_for_its_members
    order = Struct.new(:amount, :user)
    assert_equal({ "fields" => %w[amount user], "types" => { "amount" => "DOUBLE" } }, outputs { output_fields order, amount: Float }["default"])
    assert_equal({ "fields" => %w[amount user], "direct" => true }, outputs { stream :urgent, order, direct: true }["urgent"])
  end

  def test_the_option_types_of_a_builtin_takes_classes
    options = [{ at: Time, n: "int" }, true].map { |types| Gstorm::Builtin["csv", types: types].implementation["options"]["types"] }
    assert_equal [{ "at" => "TIMESTAMP", "n" => "int" }, true], options
  end

  def test_a_name_as_the_value_is_still_a_stream
    described = outputs { output_fields :a, days: "date", raw: :json, counts: "count(*)", links: "URL" }
    assert_equal([%w[a], %w[date], %w[json], %w[count(*)], %w[URL]].map { |fields| { "fields" => fields } }, described.values)
  end

  def test_a_bad_declaration_has_its_line
    { "amount: Rational" => "field amount can't have the type Rational", ":a, BigDecimal" => "the type BigDecimal needs the name of its field",
      "at: Time, day: :date" => "day: :date is neither a type nor a stream", "late: Order" => "A stream with its members is late: [Order]" }.each do |fields, message|
      assert_match(/\Atopology.rb:#{FIRST + 1}: error: .*#{Regexp.escape(message)}/, problem(source("output_fields #{fields}")))
    end
  end

  def test_steps_declare_types
    steps = describe(flow(".map(Order, amount: BigDecimal) {}.each(ok: :boolean) {}.aggregate(at: Time) {}.aggregate(n: 'count()')" \
                          ".persistent_aggregate(total: 'decimal', version: 2) {}")).topology["steps"]
    assert_equal([[%w[user amount], { "amount" => "DECIMAL" }], [%w[ok], { "ok" => "BOOLEAN" }], [%w[at], { "at" => "TIMESTAMP" }], [%w[n], nil],
                  [%w[total], { "total" => "decimal" }]], steps.drop(1).map { |step| step.values_at("fields", "types") })
    assert_includes problem(flow(".map(:a, parallelism: 2) {}")), "map has no option parallelism"
    assert_includes problem(flow(".persistent_aggregate(:a, ttl: 2) {}")), "persistent_aggregate takes one field"
  end

  def test_each_way_to_read_a_tuple_gives_typed_values
    ways = ["t.a", "t[:a]", "t[0]", "t.values[0]", "t.to_h[:a]", "t.each.first", "(a, = t; a)", "(t in { a: }; a)", "(t in [a, *]; a)", "t.value", "t.method", "t[:hash]"]
    fields = %w[a value method hash]
    bolt("on_receive { |t| [eval(t.way).class.name] }", fields.to_h { |field| [field, "DECIMAL"] }, fields: [*fields, "way"]) do |host|
      ways.each { |way| assert_equal [["BigDecimal"]], tuples(host.handle(*["1.5"] * 4, way)), way }
    end
  end

  def test_values_that_are_passed_on_stay_equal
    types = { "a" => "DECIMAL", "at" => "TIMESTAMP", "day" => "DATE" }
    bolt("on_receive { |t| t.values }", types, types, emits: types.keys) do |host|
      { ["#{"9" * 36}.01", AT, "2026-03-02"] => "2026-10-25T02:30:00.123456000+01:00", ["-0.0", "0001-01-01T00:00:00Z", "0001-01-01"] => "0001-01-01T00:00:00.000000000+00:00",
        ["1.5", "9999-12-31T23:59:59.9-03:30", "1582-10-10"] => "9999-12-31T23:59:59.900000000-03:30", [nil, nil, nil] => nil }.each do |row, at|
        assert_equal [[row[0], at, row[2]]], tuples(host.handle(*row))
      end
    end
  end

  def test_a_timestamp_field_keeps_fractions_and_offsets_with_seconds
    body = "on_receive { |t| [DateTime.new(2026, 1, 1, 0, 0, 0.25r), Time.new(1890, 1, 1, 0, 53, 28, 3208)] }"
    bolt(body, {}, { "a" => "TIMESTAMP", "b" => "TIMESTAMP" }, emits: %w[a b]) do |host|
      assert_equal [%w[2026-01-01T00:00:00.250000000+00:00 1890-01-01T00:00:00.000000000+00:00]], tuples(host.handle)
    end
  end

  def test_a_decimal_field_takes_a_fraction
    types = %w[a b c d].to_h { |field| [field, "DECIMAL"] }
    bolt("on_receive { |t| [9.99r / 4, -2r / 3, 100r, 0r] }", {}, types, emits: types.keys) do |host|
      assert_equal [["2.4975", "-0.#{"6" * 37}7", "100", "0"]], tuples(host.handle)
    end
  end

  def test_a_string_in_a_field_of_bytes_is_sent_as_bytes
    bolt("on_receive { |t| [t.a, [t.a]] }", { "a" => "BYTES" }, { "a" => "BYTES", "all" => { "array" => "BYTES" } }, emits: %w[a all]) do |host|
      [{ "__b64" => "YWJjZA==" }, { "__b64" => "/w==" }, nil].each { |bytes| assert_equal [[bytes, [bytes]]], tuples(host.handle(bytes)) }
    end
  end

  def test_the_rows_of_windows_and_writers_are_typed
    rows = { "tuples" => { "array" => { "row" => [%w[user ANY], %w[n DECIMAL]] } } }
    given = [{ "user" => "a", "n" => "0.1" }, { "user" => "b", "n" => "0.2" }]
    bolt("on_window(length: 60) { |w, all| [all.sum(&:n) * (w.end - w.start)] }", { "window_start" => "TIMESTAMP", "window_end" => "TIMESTAMP", **rows }) do |host|
      assert_equal [["18.0"]], tuples(host.handle("2026-01-31T12:00:00Z", "2026-01-31T12:01:00Z", given))
    end
    writer = source("on_write { |all| puts all.sum(&:n).to_s('F') }").sub("Gstorm::Bolt", "Gstorm::Writer")
    task(writer, "b", inputs: { "source" => %w[writer number tuples] }, conf: conf(rows)) do |host|
      host.handle("w", 1, given)
      host.finish
      assert_equal "0.3\n", host.stdout
    end
  end

  def test_maps_and_rows_by_position_are_typed
    types = { "top" => { "array" => { "row" => [%w[a ANY], %w[b DATE]] } }, "by" => { "map" => "TIMESTAMP" } }
    bolt("on_receive { |t| [[t.top[0][1], t.by[:x]].map(&:class).join(' ')] }", types) do |host|
      assert_equal [["Date Time"]], tuples(host.handle([["k", "2026-03-02"], nil], { "x" => AT, "y" => nil }))
    end
  end

  def test_instances_of_a_declared_struct_are_tuples
    bolt("output_fields Order\non_receive(emit: true) { |t| eval(t.code) }", {}, fields: ["code"], emits: %w[user amount]) do |host|
      assert_equal [["a", 1]], tuples(host.handle("Order.new('a', 1)"))
      assert_equal [["a", 1]], tuples(host.handle("emit Order.new('a', 1)"))
      assert_equal [["a", 1], ["b", 2]], tuples(host.handle("[Order.new('a', 1), Order.new('b', 2)]"))
    end
  end

  def test_an_undeclared_decimal_warns_once
    bolt("on_receive { |t| [BigDecimal(1), Date.new, Time.now] }", {}, { "at" => "TIMESTAMP" }, emits: %w[amount day at]) do |host|
      assert_equal ["field amount is a BigDecimal but has no type, so its receivers get a string. Declare the field as amount: BigDecimal",
                    "field day is a Date but has no type, so its receivers get a string. Declare the field as day: Date"], warnings(host.handle + host.handle)
    end
    bolt("on_receive { |t| [BigDecimal(1)] }", {}, consumed: []) { |host| assert_empty warnings(host.handle) }
  end

  def steps(calls, plans, &block)
    last = describe(flow(calls)).topology["steps"].last["key"]
    env = { "GSTORM_STEPS" => JSON.generate(last: last, steps: plans.map { |plan| { source: "source", **plan } }) }
    task(flow(calls), "step", inputs: { "source" => ["a"] }, outputs: { "default" => plans.last[:emits] }, env: env, &block)
  end

  def test_the_next_step_in_the_same_process_gets_the_converted_value
    { "DECIMAL(4, 2)" => { "'1.005'" => "0.101e1", "-1.005" => "-0.101e1", "2" => "0.2e1", "nil" => "nil", "100" => nil, "'x'" => nil },
      "DOUBLE" => { "2" => "2.0" }, "INT" => { "2.0" => "2", "2.5" => nil, "2**31" => nil }, "DATE" => { "'2026-02-30'" => nil },
      "TIMESTAMP" => { "'2026-03-02 10:00:00'" => "2026-03-02 10:00:00 UTC", "Time.at(0, 1999, :nsec, in: '+01:00')" => "1970-01-01 01:00:00.000001 +0100" },
      "INTERVAL" => { "'1 hour 30 minutes'" => '"PT5400S"', "'P1Y2DT0.5S'" => '"P12MT172800.5S"', "'soon'" => nil }, "BOOLEAN" => { "0" => "false", "''" => "nil" },
      { "array" => "DECIMAL" } => { "[1, nil]" => "[0.1e1, nil]", "1" => nil } }.each do |type, cases|
      steps(".map(v: 'T') { |t| eval(t.a) }.map(:x) { |t| t.v.inspect }", [{ emits: ["v"], types: { v: type } }, { emits: ["x"] }]) do |host|
        cases.each do |code, expected|
          answer = host.handle(code)[0]
          next assert_equal([expected], answer["tuple"]) if expected

          assert_match(/\Afield v has the value .* its type [A-Z]/, answer["msg"])
          assert_equal FIRST + 1, answer["line"], answer
        end
      end
    end
  end

  def test_a_step_returns_a_record
    steps(".flat_map(Order) { |t| [Order.new(t.a, 1)] }", [{ emits: %w[user amount] }]) { |host| assert_equal [["a", 1]], tuples(host.handle("a")) }
  end

  def test_a_decimal_stays_one_between_named_steps
    steps(".map(:x) { |t| BigDecimal(t.a) }", [{ emits: ["x"], tags: true }]) do |host|
      messages = host.handle("1.5")
      assert_equal [[[{ "__decimal" => "1.5" }]], []], [tuples(messages), warnings(messages)]
    end
    steps(".map(:x) { |t| t.a * 2 }", [{ emits: ["x"], tagged: true }]) { |host| assert_equal [["3.0"]], tuples(host.handle({ "__decimal" => "1.5" })) }
  end

  def with_state(body, states, types = {}, offer: States::OFFER)
    bolt(body, types, fields: %w[a b], key: ["a"], offer: offer) do |host|
      states.host = host
      yield states
    end
  end

  def test_keys_are_the_wire_values_with_and_without_threads
    ["", "concurrency 2"].each do |threads|
      states = States.new
      body = "#{threads}\nstate(:sum) { 0 }\non_receive { |t| self.sum += t.a; [key] }"
      with_state(body, states, { "a" => "DECIMAL" }, offer: { "v" => 1, "features" => %w[batch state order] }) { states.handle(["1.50", 0], ["1.50", 0]) }
      assert_equal [{ ["1.50"] => { "sum" => { "__decimal" => "3.0" } } }, [["1.50"]] * 2], [states.values, states.emitted]
    end
  end

  def test_state_gives_back_what_was_stored_after_a_restart
    body = <<~RUBY
      state(:v) { Hash.new(BigDecimal(0)) }
      on_receive do |t|
        next [v[:all] == eval(t.b) && v[:all].map(&:inspect) == eval(t.b).map(&:inspect) && v[:none].zero?] if v.key?(:all)

        v[:all] = eval(t.b)
        nil
      end
    RUBY
    row = ["k", "[BigDecimal('9.5'), Time.at(10, 1, :nsec, in: '-03:30'), Time.utc(1), Date.new(2026, 3, 2), 2**70, { '__date' => 'soon' }]"]
    states = States.new
    2.times { with_state(body, states) { states.handle(row) } }
    assert_equal [{ "__decimal" => "9.5" }, { "__timestamp" => "1969-12-31T20:30:10.000000001-03:30" }, { "__timestamp" => "0001-01-01T00:00:00Z" },
                  { "__date" => "2026-03-02" }, 2**70, { "__date" => "soon" }], states.values[["k"]]["v"]["all"]
    assert_equal [[true]], states.emitted
  end

  def test_collections_store_decimals_and_times
    states = States.new
    states.values[["k"]] = { "l" => [{ "__decimal" => "1.5" }], "m" => [["at", { "__timestamp" => "2026-01-01T09:00:00+01:00[Nowhere]" }]] }
    with_state("list_state :l\nmap_state :m\non_receive { |t| l << l.last * 2; m[:at] += 0.5; nil }", states) { states.handle(["k", 0]) }
    assert_equal({ "l" => [[1, 0, { "__decimal" => "3.0" }]], "m" => [["at", { "__timestamp" => "2026-01-01T09:00:00.5+01:00" }]] }, states.values[["k"]])
  end

  def test_a_migration_gets_and_returns_decimals
    bolt("state :v, version: 2, migrate: { 1 => ->(old) { [old * 2] } }\non_receive {}", {}, offer: { "v" => 1, "features" => %w[migrate] }) do |host|
      host.write("command" => "migrate", "state" => "v", "from" => 1, "old" => [{ "__decimal" => "1.5" }])
      assert_equal [[{ "__decimal" => "3.0" }]], host.take_until("migrated").last["new"]
    end
  end
end
