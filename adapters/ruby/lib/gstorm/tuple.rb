# frozen_string_literal: true

require "gstorm/diagnostics/block_parameters"
require "gstorm/diagnostics/quiet"
require "gstorm/diagnostics/spelling"
require "gstorm/indifferent_hash"
require "gstorm/runtime/destructuring"

module Gstorm
  # A tuple that a bolt has received. Its values can be read by name or position: t.word, t[:word], t["word"], t[0], or word, n = t.
  class Tuple
    include Destructuring

    NO_FIELDS = [].freeze
    TICK = "__tick"
    TIMER = "__timer"

    # Methods that a field of the same name doesn't replace, because Ruby or code for tuples of any fields calls them. A call by user code
    # warns, and t[:hash] always works.
    KEPT = %w[clone dup fields freeze hash inspect to_h to_s values].freeze

    # Methods that are useless without an argument or block. A call without both returns the field of that name.
    SHARED = %w[extend method send tap then].freeze

    # Names that get no reader: operators, predicates, Ruby's hooks and implicit conversions, and the methods of this library.
    NO_READER = /[?!=]\z|\A\P{Word}+\z|\A(gstorm_|__|initialize|instance_|singleton_|deconstruct|(method_missing|to_(ary|hash|str|int|proc))\z)/
    LIBRARY = File.join(File.dirname(__FILE__, 2), "")
    private_constant :KEPT, :SHARED, :NO_READER, :LIBRARY

    class << self
      # Returns the class for tuples with these fields, a subclass of Tuple with a reader for each field. A reader
      # replaces a method of Tuple with the same name: if there is a field id, t.id is its value.
      def of(fields)
        (@classes ||= {})[fields] ||= Class.new(self) do
          define_singleton_method(:fields) { fields }
          const_set(:PLACES, fields.each_with_index.flat_map { |field, index| [[field, index], [field.to_sym, index]] }.reverse.to_h)
          class_eval("def gstorm_places = PLACES", __FILE__, __LINE__)
          fields.each_with_index { |field, index| define_field(field, index) }
        end
      end

      # Returns the subclass for tuples from one task's stream. The class knows the source, and not each tuple, because
      # Ruby needs extra memory for objects with more than three instance variables.
      def from(component, stream, task)
        (@sources ||= {})[[component, stream, task]] ||= Class.new(self) do
          @component = component
          @stream = stream
          @task = task
        end
      end

      # The source of the tuples.
      attr_reader :component, :stream, :task

      # Makes a tuple of a class that from has returned: make(id, values)
      alias make new

      def new(id, component, stream, task, values) = from(component, stream, task).make(id, values)

      def fields = NO_FIELDS
      def name = "Gstorm::Tuple"
      alias inspect name

      private

      def define_field(field, index)
        case field
        when *KEPT then warn_on_call(field)
        when *SHARED then define_method(field) { |*args, &block| args.empty? && !block ? @values[index] : super(*args, &block) }
        when "object_id" then Quiet.run { reader(field, index) }
        else reader(field, index) unless NO_READER.match?(field)
        end
      end

      # Uses class_eval because methods made by define_method are slower. alias_method sets the name because a field's
      # name may be any text.
      def reader(field, index)
        class_eval("def gstorm_reader = @values[#{index}]", __FILE__, __LINE__)
        alias_method(field, :gstorm_reader)
        remove_method(:gstorm_reader)
      end

      # Makes the method that hides a field warn when user code first calls it.
      def warn_on_call(field)
        warned = false
        define_method(field) do |*args, &block|
          unless warned || (at = caller_locations(1, 1).first).path.start_with?(LIBRARY)
            warned = true
            Kernel.warn("#{at.path}:#{at.lineno}: t.#{field} is a method of every tuple, not the field #{field}. " \
                        "Read the field as t[:#{field}]")
          end
          super(*args, &block)
        end
      end
    end

    # The library calls only methods that begin with gstorm_ or end with ?, because a field can replace any other.
    alias gstorm_class class
    attr_reader :values
    alias gstorm_values values

    # The values in their wire forms, of which keys are made: see TypedTuple.
    alias gstorm_row values

    # The values, of which those that nobody has read may still have their wire forms.
    alias gstorm_as_read values

    # The value at a place; that of a typed decimal in its wire form, unless it was replaced.
    def gstorm_digits(place) = @values[place]

    # The source of the tuple.
    def component = gstorm_class.component
    def stream = gstorm_class.stream
    def task = gstorm_class.task

    # The id that the host has given the tuple, a String.
    def id = @id.to_s
    alias gstorm_id id

    # Initializes the tuple, and returns it. Loops call allocate and this method, because new takes longer to call a method of Ruby.
    def gstorm_fill(id, values)
      @id = id
      @values = values
      self
    end
    alias initialize gstorm_fill

    def fields = gstorm_class.fields

    # The positions of the fields, by String and by Symbol.
    def gstorm_places = {}

    # Returns a value by its field or position: t[0], t[:word], t["word"]. Raises an exception if there is none.
    def [](key)
      case key
      when Integer then @values.fetch(key)
      when String, Symbol then @values[gstorm_places[key] || gstorm_index(key)]
      else Kernel.raise TypeError, "the key of a value is its name or position, not #{key.inspect}"
      end
    end
    alias value []

    # Returns the position of a field. Raises KeyError if there is none.
    def field_index(field)
      gstorm_class.fields.index(field.to_s) or Kernel.raise KeyError, gstorm_unknown(field)
    end
    alias gstorm_index field_index

    # A tuple equals only itself. A comparison with a value warns, because { |user| user == "ann" } is meant for the field.
    def ==(other)
      case other
      when String, Numeric then BlockParameters.warn_of_comparison(gstorm_class.fields, other)
      end
      super
    end

    def contains?(field) = gstorm_class.fields.include?(field.to_s)
    def size = @values.size
    alias length size

    def each(&block) = @values.each(&block)

    # Returns the values by field, {"word" => "a", "n" => 1}, as an IndifferentHash. A block converts each pair, as in Hash#to_h.
    def to_h(&block)
      hash = IndifferentHash[gstorm_class.fields.zip(@values)]
      block ? hash.to_h(&block) : hash
    end

    # Returns to_h as JSON text. JSON would otherwise write the text of inspect, and ActiveSupport the instance variables.
    def to_json(...) = to_h.to_json(...)
    def as_json(...) = to_h.as_json(...)

    # case tuple in { word:, n: }
    def deconstruct_keys(_keys) = gstorm_class.fields.map(&:to_sym).zip(@values).to_h

    # case tuple in [word, n]
    def deconstruct = @values

    # Whether this is a tick, which the host sends every topology.tick.tuple.freq.secs.
    def tick? = gstorm_class.stream == TICK && gstorm_class.component == "__system"

    # Whether the tuple was acked or failed. Later acks and fails have no effect.
    attr_accessor :gstorm_settled
    alias settled? gstorm_settled

    # The id in the form that messages need: an Integer if the tuple came in a batch, otherwise JSON text.
    def gstorm_wire_id = @id.is_a?(Integer) ? @id : JSON.generate(@id)

    def inspect
      fields = gstorm_class.fields
      pairs = fields.empty? ? @values.map(&:inspect) : fields.zip(@values).map { |field, value| "#{field}: #{value.inspect}" }
      "#<Tuple #{gstorm_class.component}/#{gstorm_class.stream} #{pairs.join(", ")}>"
    end
    alias to_s inspect

    def method_missing(name, *args)
      return super unless args.empty? && !name.end_with?("=", "!", "?")

      Kernel.raise NoMethodError.new(gstorm_unknown(name), name)
    end

    def respond_to_missing?(_name, _include_private = false) = false

    private

    def gstorm_unknown(field)
      fields = gstorm_class.fields
      source = "from #{gstorm_class.component}, stream #{gstorm_class.stream}: #{fields.join(", ")}"
      "the tuple has no field #{field}#{Spelling.suggestion(field, fields)} (#{source})"
    end
  end
end
