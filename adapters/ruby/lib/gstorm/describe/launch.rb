# frozen_string_literal: true

require "gstorm/errors"
require "gstorm/describe/submission"

module Gstorm
  # Receives the topologies that a file submits. The process that loads the file sets the target: a describing process
  # sends the description to gstorm, a task finds its component in the topology.
  module Launch
    class << self
      # An object with the method submit(submission). That method returns the Cluster or, by throw, nothing at all.
      attr_accessor :target

      def submit(submission)
        raise Error, "start a topology with: gstorm run #{File.basename($PROGRAM_NAME)}" unless target

        target.submit(submission)
      end
    end
  end
end
