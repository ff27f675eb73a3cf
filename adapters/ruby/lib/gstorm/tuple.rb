# frozen_string_literal: true

require "gstorm/diagnostics/spelling"

module Gstorm
  # A tuple that a bolt has received. Its values can be read by name or position: t.word, t[:word], t["word"], t[0].
  class Tuple
    NO_FIELDS = [].freeze
    TICK = "__tick"
    TIMER = "__timer"

    # Methods that a field of the same name doesn't replace. t[:class] always works.
    RESERVED = (Object.public_instance_methods + %i[raise initialize method_missing respond_to_missing? unknown field_index fields
                                                    values settled settled? settled= tick? wire_id host_id to_h]).freeze

    # Those of them that return a value without an error when they are mistaken for a field.
    MISTAKABLE = %w[class display fields hash values].freeze
    LIBRARY = File.join(File.dirname(__FILE__, 2), "")
    private_constant :MISTAKABLE, :LIBRARY

    class << self
      # Returns the class for tuples with these fields, a subclass of Tuple with a reader for each field. A reader
      # replaces a method of Tuple with the same name: if there is a field id, t.id is its value.
      def of(fields)
        (@classes ||= {})[fields] ||= Class.new(self) do
          define_singleton_method(:fields) { fields }
          fields.each_with_index { |field, index| reader(field, index) unless RESERVED.include?(field.to_sym) }
          (fields & MISTAKABLE).each { |field| warn_on_call(field) }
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
        define_method(field) do |*args|
          unless warned || (at = caller_locations(1, 1).first).path.start_with?(LIBRARY)
            warned = true
            Kernel.warn("#{at.path}:#{at.lineno}: t.#{field} is a method of every tuple, not the field #{field}. " \
                        "Read the field as t[:#{field}]")
          end
          super(*args)
        end
      end
    end

    attr_reader :values

    # The source of the tuple.
    def component = self.class.component
    def stream = self.class.stream
    def task = self.class.task

    # The id that the host has given the tuple, a String.
    def id = @id.to_s
    alias host_id id

    def initialize(id, values)
      @id = id
      @values = values
    end

    def fields = self.class.fields

    # Returns a value by its field or position: t[0], t[:word], t["word"]. Raises an exception if there is none.
    def [](key)
      case key
      when Integer then @values.fetch(key)
      when String, Symbol then @values[field_index(key)]
      else raise TypeError, "the key of a value is its name or position, not #{key.inspect}"
      end
    end
    alias value []

    def field_index(field)
      fields.index(field.to_s) or raise KeyError, unknown(field)
    end

    def contains?(field) = fields.include?(field.to_s)
    def size = @values.size
    alias length size

    def each(&block) = @values.each(&block)

    # {"word" => "a", "n" => 1}
    def to_h = fields.zip(@values).to_h

    # case tuple in { word:, n: }
    def deconstruct_keys(_keys) = fields.map(&:to_sym).zip(@values).to_h

    # case tuple in [word, n]
    def deconstruct = @values

    # Whether this is a tick, which the host sends every topology.tick.tuple.freq.secs.
    def tick? = self.class.stream == TICK && self.class.component == "__system"

    # Whether the tuple was acked or failed. Later acks and fails have no effect.
    attr_accessor :settled
    alias settled? settled

    # The id in the form that messages need: an Integer if the tuple came in a batch, otherwise JSON text.
    def wire_id = @id.is_a?(Integer) ? @id : JSON.generate(@id)

    def inspect
      pairs = fields.empty? ? @values.map(&:inspect) : fields.zip(@values).map { |field, value| "#{field}: #{value.inspect}" }
      "#<Tuple #{self.class.component}/#{self.class.stream} #{pairs.join(", ")}>"
    end
    alias to_s inspect

    def method_missing(name, *args)
      return super unless args.empty? && !name.end_with?("=", "!", "?")

      raise NoMethodError.new(unknown(name), name)
    end

    def respond_to_missing?(_name, _include_private = false) = false

    private

    def unknown(field)
      source = "from #{self.class.component}, stream #{self.class.stream}: #{fields.join(", ")}"
      "the tuple has no field #{field}#{Spelling.suggestion(field, fields)} (#{source})"
    end
  end
end
