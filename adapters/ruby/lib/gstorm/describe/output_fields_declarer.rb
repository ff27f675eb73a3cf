# frozen_string_literal: true

require "gstorm/describe/outputs"

module Gstorm
  # Storm's OutputFieldsDeclarer, the argument of a component's declare_output_fields.
  class OutputFieldsDeclarer
    attr_reader :outputs

    def initialize
      @outputs = Outputs.new
    end

    # declare(fields) or declare(direct, fields).
    def declare(*args)
      declare_stream(Outputs::DEFAULT, *args)
    end

    # declareStream(stream, fields) or declareStream(stream, direct, fields).
    def declare_stream(stream, *args)
      *direct, fields = args
      @outputs.declare(stream, fields.to_a, direct: direct.first || false)
    end
    alias declareStream declare_stream
  end
end
