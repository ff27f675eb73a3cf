# frozen_string_literal: true

require "gstorm/protocol/wire_values"

module Gstorm
  # What has come of the tuples of a bolt with state and is not in a message yet. A tuple has its whole effect or none, so its emits, its
  # changes of states and its ack are in the same message.
  #
  # StateCollector uses this in the places of Session and Outbox.
  class Effects
    # The tuple that is being handled, or nil.
    attr_accessor :tuple

    # The slots of the key for which answer is called, unless it gets them.
    attr_writer :slots

    # states: see Stateful::Declarations#states. typed: the places of the default stream's fields that have a type.
    # records: whether the host takes them.
    def initialize(outbox, states, typed, records:)
      @sends_records = records
      @states = states.map(&:slots)
      @only_state = (@states[0] if @states.one?)
      @outbox = outbox
      @typed = typed
      @outbox.effects = self
      @plain = nil # the id of the tuple, and the first rows that its handler has emitted, while they are plain: see emit_plain
      @rows = nil # what the running handler has emitted on the default stream, anchored to its tuple
      @emits = [] # its other emits, and all that followed them
      @changes = [] # see put
      @timers = nil # the timers that the handler has set, as in an element of @changes
      @sets_timers = false # whether any handler has done so
      @texts = []
      @has_texts = false # whether @texts has ever had JSON text, and not only Arrays and nil
      @last = @taken = 0 # the last tuple that was answered, and the last one that add_to has taken
    end

    # Forgets what the handler has emitted.
    def undo
      @tuple = @plain = @rows = @timers = nil
      @emits.clear
    end

    # Defines emit_plain(id, values, key), which emits a tuple of this arity on the default stream, for the running handler of the tuple with an id.
    # The values are encoded later, together with those of other tuples, so it takes over the Array, and replaces its Strings by copies and its
    # typed decimals by their wire forms. It returns false unless the values are plain then, and no other emit is before.
    # key: see KeySlots::TEXT. Most tuples begin with it, and then that value needs neither a check nor a copy.
    # The method is made of source code, because a loop would take most of its time.
    def define_emit_plain(arity)
      are_plain = Array.new(arity) do |i|
        %[(Integer === (value = values[#{i}]) || (String === value && value.ascii_only? ? values[#{i}] = "\#{value}" : make_plain(values, #{i})))]
      end
      singleton_class.class_eval(<<~RUBY, __FILE__, __LINE__ + 1)
        def emit_plain(id, values, key)
          return false if @rows || !@emits.empty?
          return false unless (key && key == values[0] ? values[0] = key : #{are_plain[0]}) #{are_plain.drop(1).map { |check| " && #{check}" }.join}

          @plain ? @plain << values : @plain = [id, values]
        end
      RUBY
    end

    # See Session#emit. Other threads can emit at once, unless the tuple is anchored to the one that is being handled.
    def emit(stream, task, anchors, rows)
      tuple = @tuple
      own = tuple && anchors == tuple.gstorm_wire_id
      encode_plain if @plain && (own || @outbox.owner?)
      if own && !stream && !task && @emits.empty?
        @rows ? @rows << "," << rows : @rows = rows
      elsif own || tuple && @outbox.owner?
        hold_rows(tuple)
        @emits << [stream, task, anchors, rows]
      else
        @outbox.emit(stream, task, anchors, rows)
      end
    end

    # Sets a timer to a number of milliseconds after the time of the tuple; nil deletes it. key: as JSON text.
    def timer(name, key, after)
      @sets_timers = true
      head = "[#{JSON.generate(name)},#{key}"
      (@timers ||= []).push(head, after ? "#{head},#{@tuple.gstorm_wire_id},#{after}]" : "#{head}]")
      nil
    end

    # Acks a tuple after its handler: see Outbox#answer. slots: those of its key. Raises a StateError, and has added nothing then.
    # There is no lock, because this is called for each tuple. Instead each tuple has an element in @changes, and then one in @texts, which says
    # that it is complete.
    def answer(id, text, slots = @slots)
      changes = @only_state ? @only_state.change(slots) : changes_of(slots)
      @changes << (@timers ? with_timers(changes) : changes)
      if @rows || id != @last + 1 || !@emits.empty? || text && @plain
        encode_plain
        text = take_rows(text) if @rows
        return answer_all(id, text) unless id == @last + 1 && @emits.empty?
      end
      @has_texts = true if text
      @texts << (@plain || text)
      @last = id
      @tuple = @plain = nil
    end

    # Like answer without a text. It has a fast path for a bolt with one state, after a handler that has only called emit_plain.
    def answer_plain(id, slots)
      return answer(id, nil, slots) unless @only_state && id == @last + 1 && @emits.empty? && !(@rows || @timers)

      @changes << @only_state.change(slots)
      @texts << @plain
      @last = id
      @tuple = @plain = nil
    end

    # Acks the tuples of a Lanes::Call, with its emits, changes and timers. Raises a StateError, and has added nothing then.
    def answer_call(call)
      changes = changes_of(call.lane.slots)
      @tuple = call.tuples.last
      call.timers.each { |arguments| timer(*arguments) }
      @changes << (@timers ? with_timers(changes) : changes)
      @emits.concat(call.emits)
      answer_all(@tuple.gstorm_wire_id, nil, call.tuples[0...-1])
    end

    def any? = !@texts.empty?

    # The number of complete tuples.
    def size = @texts.size

    # Moves what has come of complete tuples to a BatchFrame. Only with the lock of Outbox.
    def add_to(batch)
      count = @texts.size
      put(batch, @changes.shift(count))
      batch.answer(@taken + 1, @taken + count, encoded(@texts.shift(count).compact))
      @taken += count
    end

    private

    # Replaces a value for emit_plain if necessary, and returns whether it is plain now.
    def make_plain(values, place)
      value = values[place]
      return WireValues.plain_text?(value) && values[place] = "#{value}" if String === value # the fastest copy
      return true if WireValues.plain_other?(value)

      WireValues.decimal?(value) && @typed.include?(place) && values[place] = value.to_s("F")
    end

    # Returns JSON texts for a list that has such texts and Arrays. Mostly one call encodes them all.
    def encoded(texts)
      return texts if texts.empty? || @has_texts && texts.all?(String)
      return [elements_of(texts)] if !@has_texts || texts.all?(Array)

      texts.map { |text| text.is_a?(String) ? text : WireValues::PLAIN.generate(text) }
    end

    # Returns the JSON text of a list without its brackets.
    def elements_of(list)
      text = WireValues::PLAIN.generate(list)
      text.byteslice(1, text.bytesize - 2).tap { text.clear }
    end

    # Moves @plain to the beginning of @rows.
    def encode_plain
      rows = @plain&.drop(1) or return
      @plain = nil
      @rows = [elements_of(rows), *@rows].join(",")
    end

    def changes_of(slots)
      changes = []
      i = -1
      changes.concat(@states[i].change(slots)) while (i += 1) < @states.size
      changes
    end

    # Adds the last change of each value to a message. The host applies a message as a whole, so it needs no others. changes: an Array for each
    # tuple, with two elements for each change. The first is equal for changes that replace each other, and only that of a timer is a String.
    # The second is the change as JSON text, or a record.
    def put(batch, changes)
      last = Hash[*[].concat(*changes)]
      if @sets_timers
        timers, last = last.partition { |head, _| String === head }.map(&:to_h)
        batch.set_timers(",#{timers.values.join(",")}") unless timers.empty?
      end
      records = last.values
      if @states.any?(&:puts_texts?) && !records.all?(Array)
        batch.put(",#{records.grep(String).join(",")}")
        records = records.grep(Array)
      end
      put_records(batch, records) unless records.empty?
    end

    def put_records(batch, records)
      shapes = @states.flat_map(&:shapes)
      return batch.put(",#{elements_of(records)}", shapes) if @sends_records

      records.each do |number, key, *values|
        name, *members = shapes[number]
        batch.put(",#{JSON.generate([name, key.is_a?(Array) ? key : [key], members.empty? ? values[0] : members.zip(values).to_h])}")
      end
    end

    # Moves @timers to the changes of the tuple.
    def with_timers(changes)
      changes += @timers
      @timers = nil
      changes
    end

    # Adds @rows to the other emits.
    def hold_rows(tuple)
      @emits << [nil, nil, tuple.gstorm_wire_id, @rows] if @rows
      @rows = nil
    end

    # Returns @rows as the text of the tuple. There is another text if a thread has emitted just when the handler returned.
    def take_rows(text)
      if text
        hold_rows(@tuple)
      else
        text = "[#{@tuple.gstorm_wire_id},#{@rows}]"
        @rows = nil
      end
      text
    end

    # Acks a tuple that does not follow the last one, or has other emits. earlier: more tuples of the same call.
    def answer_all(id, text, earlier = nil)
      @outbox.together do |batch|
        @emits.each { |stream, task, anchors, rows| batch.emit(stream, task, anchors, rows) }
        put(batch, @changes.shift(1))
        earlier&.each { |tuple| batch.ack(tuple.gstorm_wire_id) }
        batch.answer(id, id, [text].compact)
        @last = @taken = id
      end
      undo
    end
  end
end
