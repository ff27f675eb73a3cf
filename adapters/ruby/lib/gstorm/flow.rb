# frozen_string_literal: true

require "gstorm/describe/blockless"
require "gstorm/describe/error_rules"
require "gstorm/diagnostics/spelling"
require "gstorm/errors"
require "gstorm/flows/flow_steps"

module Gstorm
  # The tuples of a spout or of a step. Each method returns the flow behind one more step.
  #
  #   class Trends < Gstorm::Topology
  #     tweets = stream(Tweets)
  #     tweets.flat_map(:tag) { |t| t.text.scan(/#\w+/) }.group_by(:tag).sliding_window(600, 60).count(:n).top(10, by: :n).to Report
  #   end
  #
  # Steps that follow each other without a grouping are one bolt, so that no tuple leaves the process between them.
  class Flow
    # What to write instead of the methods of Enumerable that are not steps.
    INSTEAD = {
      %i[grep_v] => "reject { |t| ... }",
      %i[find_all grep where] => "select { |t| ... }",
      %i[collect] => "map(:a) { |t| ... }",
      %i[filter_map] => "flat_map(:a) { |t| ... }, whose block can return nil",
      %i[uniq distinct] => "dedupe",
      %i[reduce inject each_with_object] => "aggregate or persistent_aggregate",
      %i[tally] => "group_by(:a).count",
      %i[size length] => "count",
      %i[min max min_by max_by sort sort_by] => "top or aggregate",
      %i[each_slice each_cons] => "count_window",
      %i[take first limit drop take_while drop_while] => "select, or a bolt that counts its tuples",
      %i[partition] => "select and reject on the same flow"
    }.freeze
    private_constant :INSTEAD

    # Returns the last step of a flow, for the steps that a topology records.
    def self.step_of(flow) = flow.__send__(:step)

    # topology: its class. step: the last one.
    def initialize(topology, step)
      @topology = topology
      @step = step
    end

    # Makes a tuple with these fields of each tuple. The block returns the value of the field, or an Array or Hash if there are several fields.
    # Fields can have types, as in output_fields: map(:user, price: BigDecimal). The results are converted to these at once.
    def map(*fields, &block) = code(:map, fields, block)

    # Makes any number of tuples of each tuple. The block returns an Array of what that of map returns.
    def flat_map(*fields, &block) = code(:flat_map, fields, block)

    # Adds fields to each tuple. The block returns their values as that of map.
    def each(*fields, &block) = code(:each, fields, block)

    # Keeps the tuples for which the block is true.
    def filter(&block) = code(:filter, [], block)
    alias select filter

    # Drops the tuples for which the block is true. In ids and figures, the step is a filter.
    def reject(&block)
      raise DefinitionError, "reject needs a block" unless block

      filter(&block).tap { |flow| flow.step.negated = true }
    end

    # Calls the block with each tuple, and passes the tuple on.
    def peek(&block) = code(:peek, [], block)

    # Keeps only these fields.
    def project(*fields) = after(:project, fields)

    # Puts the tuples of several flows with the same fields together.
    def merge(*others) = others.empty? ? self : after(:merge, others: others)

    # Gives tuples with equal values of these fields to the same task, where the next step handles them as a group.
    def group_by(*fields) = after(:group_by, fields)

    # Divides the tuples evenly among the tasks of the next step.
    def shuffle = after(:shuffle)

    # Gives all tuples to one task of the next step.
    def global = after(:global)

    # Gives each tuple to all tasks of the next step.
    def broadcast = after(:broadcast)

    # Sets the number of tasks of the last step, and of those that are in the same bolt.
    def parallelism(number) = tap { after(:parallelism, [], { n: number }) }

    # Makes this the id of the last step's bolt, under which its state is stored. The id then stays the same when other steps change.
    def name(name) = tap { after(:name, [], { name: name }) }

    # Lets each task of the last step, and of those in the same bolt, run their blocks in so many threads. ordered: whether results are
    # emitted in the order in which the tuples arrived. A bolt with a persistent_aggregate keeps the order by key instead.
    def concurrency(threads, ordered: true) = tap { after(:concurrency, [], { n: threads, ordered: ordered ? true : false }) }

    # Is ErrorRules#retry_on for the last step, and for those in the same bolt.
    def retry_on(*classes) = tap { after(:errors, [], ErrorRules.of("retry", classes)) }

    # Is ErrorRules#dead_letter_on for the last step, and for those in the same bolt.
    def dead_letter_on(*classes) = tap { after(:errors, [], ErrorRules.of("dead_letter", classes)) }

    # Has the next step aggregate the tuples of each so many seconds. zone: the time zone in which days begin, and of the times in the
    # results. offset: how many seconds later windows start. early: also emit results of open windows, with true on every update, with a
    # number every so many seconds. The results then have the field final. lateness: for how many seconds a closed window
    # takes late rows, and emits its result again.
    def tumbling_window(length, zone: nil, offset: nil, early: nil, lateness: nil)
      after(:window, [], { length: length, zone: zone, offset: offset, early: early, lateness: lateness })
    end

    # Has the next step aggregate the tuples of the last `length` seconds, every `slide` seconds. See tumbling_window.
    def sliding_window(length, slide, zone: nil, offset: nil, early: nil, lateness: nil)
      after(:window, [], { length: length, slide: slide, zone: zone, offset: offset, early: early, lateness: lateness })
    end

    # Has the next step aggregate the tuples of each :week, :month, :quarter or :year. See tumbling_window.
    def calendar_window(unit, zone: nil, offset: nil, early: nil, lateness: nil)
      after(:window, [], { calendar: unit, zone: zone, offset: offset, early: early, lateness: lateness })
    end

    # Has the next step aggregate each session of a group, which ends when the group has had no tuple for `gap` seconds. See
    # tumbling_window.
    def session_window(gap, zone: nil, early: nil, lateness: nil)
      after(:window, [], { gap: gap, zone: zone, early: early, lateness: lateness })
    end

    # Has the next step aggregate the last so many tuples of a group, after every `slide` tuples; by default the windows follow each
    # other. See tumbling_window.
    def count_window(tuples, slide = nil, zone: nil, early: nil)
      after(:window, [], { tuples: tuples, slide: slide, zone: zone, early: early })
    end

    # Drops early results. A step that aggregates the results of a window with early: needs it.
    def finals = after(:finals)

    # Returns the flow of the tuples that came too late for the last step, which is the aggregate of a window, a join or a match. Those of
    # a window have the fields of its input, the others side and tuple. Without it, they are lost.
    def late = after(:late)

    # Passes on the first tuple of a key, and drops the others for `within` seconds by the clock, by default 3600. The key is the group
    # and these fields; without both, all fields.
    def dedupe(*fields, within: nil) = after(:dedupe, fields, { within: within })

    # Is dedupe in event time. Without a group and fields, all tuples have the same key.
    def once(*fields, within:) = after(:once, fields, { within: within })

    # Makes a tuple of each sequence of a group's tuples that fits the steps and lasts at most `within` seconds. fields: an expression for
    # each field of the result. docs/guides/patterns.md explains both.
    def match(steps, within:, fields:)
      raise DefinitionError, "match takes an expression for each field, as in fields: { user: \"a.user\" }" unless fields.is_a?(Hash)

      after(:match, fields.keys, { steps: steps, within: within, expressions: fields.values })
    end

    # Counts the tuples of each window and group. Without a window, emits each new count of a group.
    def count(name = :count) = after(:count, [name])

    # Adds up the values of a field in each window and group. name: that of the sum. Without a window, the result is a table.
    def sum(field, name = field) = after(:sum, [name], { field: field })

    # Aggregates each window and group: aggregate(ms: "mean(ms)", urls: "top(url, 3)") with the aggregates of the built-in window, or
    # aggregate(:longest) { |tuples| ... } with a block that returns what that of map returns. With a block, keywords are fields with types.
    # Without a window, the aggregates are those of SQL, and the result is a table.
    def aggregate(*fields, **aggregates, &block)
      return code(:aggregate, [*fields, aggregates], block) if aggregates.any? && aggregates.values.all? { |type| block ? Fields.type?(type) : type.is_a?(Module) }
      raise DefinitionError, "aggregate takes a block or named aggregates, not both: use a step for each" if block && aggregates.any?
      raise DefinitionError, "aggregate(#{fields.first.inspect}) needs a block, or an aggregate as in total: \"sum(n)\"" if !block && fields.any?

      block ? code(:aggregate, fields, block) : after(:aggregate, aggregates.keys, { aggregates: aggregates.values })
    end

    # Makes a tuple of each window, whose field top has the number of tuples with the largest values of a field, as Arrays. Behind an
    # aggregate, these are the groups of the same window. Without a window, the result is a table of these rows, with the field rank.
    # With several fields, the later ones break ties.
    def top(number, by:) = after(:top, [by], { n: number })

    # Keeps a value for each group, as a state of gstorm, and emits each new value. The block gets the value, nil at first, and the tuple,
    # and returns the new value. version, migrate: see Bolt.state. The field can have a type: persistent_aggregate(total: BigDecimal).
    # If that is a class of Struct or Data, the block gets and returns its objects.
    def persistent_aggregate(name = nil, version: nil, migrate: {}, **typed, &block)
      require "gstorm/stateful/state"
      unless typed.size <= 1 && ([*name].map(&:to_s) | typed.keys.map(&:to_s)).size == 1
        raise DefinitionError, "persistent_aggregate takes one field, as in :total or total: BigDecimal, and the options version and migrate"
      end

      record = typed.values.find { |type| Records.class?(type) }
      typed = typed.transform_values { "ROW<#{record.members.map { |member| "`#{member}` ANY" }.join(", ")}>" } if record
      with_state(:persistent_aggregate, [*name, typed], block, { version: version, migrate: migrate, of: record })
    end

    # Keeps a state for each group, and makes at most one tuple with these fields of each tuple. The block gets the state, nil at first, and
    # the tuple. It returns the new state, and what the block of map returns or nil for no tuple. of, version, migrate: see Bolt.state.
    def map_with_state(*fields, of: nil, version: nil, migrate: {}, **typed, &block)
      require "gstorm/stateful/state"
      with_state(:map_with_state, [*fields, typed], block, { version: version, migrate: migrate, of: of })
    end

    # Passes the tuples on in the order of their event times, once the watermark has passed them.
    def order_by_time = after(:order_by_time)

    # Adds a field to each tuple: what the last step of another flow remembers of its group, nil if there is nothing. That step is a
    # persistent_aggregate, a count without a window, or a bolt with state. The tuples have to be grouped by the same values as there.
    def state_query(other, name) = after(:state_query, [name], others: [other])

    # Adds the tuples to the answers of the calls that they come of. See Topology.drpc.
    def return = after(:return)

    # Joins tuples with equal values of the fields `on`, which is a Hash if the other flow has other names for them. within: by how many
    # seconds their times may differ. table: instead, whether the other flow is a table, of which each tuple is joined with the latest row.
    # Without both, the result is a table that follows the changes of both sides. left: whether tuples without a partner come too.
    # outer: whether those of both sides do. lateness: for how many seconds a late tuple still finds its partners.
    def join(other, on:, within: nil, table: false, left: false, outer: false, lateness: nil)
      options = { within: within, table: (true if table), left: (true if left), outer: (true if outer), lateness: lateness }
      after(:join, on.is_a?(Hash) ? on.keys : [on], options.merge(right: (on.values if on.is_a?(Hash))), others: [other])
    end

    # Turns a table into events with the fields operation, old, new and initial. initial: whether those come that a database's snapshot causes.
    def changes(initial: false) = after(:changes, [], { initial: initial ? true : false })

    # Sends the tuples to a bolt: to Report, parallelism: 2; to Builtin["log"]. Options and block are those of bolt. Returns the flow of
    # what it emits.
    def to(component, **options, &block)
      after(:to, definition: @topology.flow_component(:bolt, component, options, &block))
    end

    Blockless.guard(self, advice: "add a step for it, such as map, select or aggregate")

    # Returns a short text with the last step, because a flow refers to its whole topology.
    def inspect = "#<Gstorm::Flow #{@step.path}>"

    protected

    attr_reader :step

    private

    def method_missing(name, *)
      instead = INSTEAD.find { |names, _| names.include?(name) }&.last
      raise DefinitionError, "a flow has no step #{name}: use #{instead}" if instead

      steps = Flow.public_instance_methods - Object.public_instance_methods
      raise DefinitionError, "a flow has no step #{name}#{Spelling.suggestion(name, steps)} (docs/guides/flows.md lists the steps)"
    end

    def respond_to_missing?(_name, _include_private = false) = false

    def after(op, fields = [], options = {}, others: [], definition: nil, &block)
      check_fields(op, fields, block)
      from = [self, *others].map { |flow| flow.step } # &:step can't call a protected method
      Flow.new(@topology, @topology.flow_steps.add(op, from, fields, options, definition: definition, &block))
    end

    # Ruby passes unknown keywords as one more field. They are types in a step whose block makes the fields.
    def check_fields(op, fields, block)
      fields.flatten.each do |field|
        option, = field.find { |_, type| !block || !(Fields.type?(type) || type.is_a?(String) || type.is_a?(Symbol)) } if field.is_a?(Hash)
        raise DefinitionError, "#{op} has no option #{option}: pass the names of fields" if option
        raise DefinitionError, "#{op} takes the names of fields, not a Proc: add a field first with each(:x) { |t| ... }" if field.is_a?(Proc)
      end
    end

    def with_state(op, fields, block, options)
      code(op, fields, block, State.version_options(options[:version], options[:migrate])).tap { |flow| flow.step.versions = options }
    end

    def code(op, fields, block, options = {})
      raise DefinitionError, "#{op} needs a block" unless block

      after(op, fields, options, &block)
    end
  end
end
