# frozen_string_literal: true

require "gstorm/version"
require "gstorm/errors"
require "gstorm/topology"
require "gstorm/spout"
require "gstorm/reliable_spout"
require "gstorm/bolt"
require "gstorm/writer"

# Storm topologies in Ruby. A file that requires this is run with: gstorm run FILE
module Gstorm
  autoload :ActiveRecordWriter, "gstorm/rails/active_record_writer"

  class << self
    # The reason why the file is loaded: :describe to describe (and submit) its topology, :task to run a task, nil
    # without gstorm.
    attr_accessor :role

    # The path of the topology's file, as it was given to gstorm.
    attr_writer :topology_file

    def topology_file = @topology_file || $PROGRAM_NAME
  end

  # `ruby job.rb` would otherwise end in silence. Tests define topologies in their own files, too.
  at_exit do
    topology = TopologyRegistry.classes.find { |clazz| File.identical?(TopologyRegistry.position(clazz)&.file.to_s, $PROGRAM_NAME) }
    tests = %w[Gstorm::Testing Minitest RSpec Test::Unit].any? { |name| Object.const_defined?(name) }
    if topology && !role && !tests && $!.nil?
      warn "#{$PROGRAM_NAME} defines the topology #{topology}. Start it with: gstorm run #{$PROGRAM_NAME}"
    end
  end
end
