# frozen_string_literal: true

require "gstorm/runtime/java_tuple"

Tuple = Gstorm::Tuple unless Object.const_defined?(:Tuple)
TupleImpl = Gstorm::Tuple unless Object.const_defined?(:TupleImpl)

module RedStorm
  module DSL
    # Raised if the key of a value is neither a name nor a position.
    TupleError = TypeError
  end
end
