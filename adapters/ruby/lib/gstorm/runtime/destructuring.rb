# frozen_string_literal: true

module Gstorm
  # Lets a tuple be destructured into the values that deconstruct returns: id, user = t, and tuples.each { |id, user| ... }.
  module Destructuring
    # Ruby's methods that take apart whatever has to_ary. They must see a tuple as one object, as in pending.flatten.each { |t| ack(t) }.
    WHOLE = %w[% Array flatten flatten! join puts].freeze

    # Such methods whose direct call is to each.
    THROUGH_EACH = %w[collect_concat flat_map].freeze
    private_constant :WHOLE, :THROUGH_EACH

    private

    # Returns the values, or nil for the methods above. It is private so that libraries which ask respond_to? see no Array.
    def to_ary
      inner, outer = Kernel.caller_locations(1, 2)
      return deconstruct unless outer && inner.lineno == outer.lineno # a method written in C has the line of its caller

      deconstruct unless inner.base_label == "each" ? THROUGH_EACH.include?(outer.base_label) : WHOLE.include?(inner.base_label)
    end
  end
end
