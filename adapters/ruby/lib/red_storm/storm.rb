# frozen_string_literal: true

require "red_storm/storm/config"
require "red_storm/storm/fields"
require "red_storm/storm/jruby_components"
require "red_storm/storm/local_cluster"
require "red_storm/storm/options"
require "red_storm/storm/test_word_spout"
require "red_storm/storm/testing"
require "red_storm/storm/topology_builder"
require "red_storm/storm/topology_context"
require "red_storm/storm/unavailable"
require "red_storm/storm/utils"
require "red_storm/storm/values"
require "gstorm/runtime/java_tuple"
require "gstorm/runtime/storm_bolt_collector"
require "gstorm/runtime/storm_spout_collector"

module RedStorm
  # Replacements for Storm's Java classes, with the same names.
  module Storm
    Tuple = Gstorm::Tuple
    TupleImpl = Gstorm::Tuple
    OutputCollector = Gstorm::StormBoltCollector
    SpoutOutputCollector = Gstorm::StormSpoutCollector

    # RedStorm imported these to the top level. The others are defined by java_import.
    TOP_LEVEL = %i[Fields Values TopologyBuilder LocalCluster StormSubmitter JRubySpout JRubyBolt JRubyShellSpout
                   JRubyShellBolt SubmitOptions LocalDRPC DRPCClient].freeze
  end
end

RedStorm::Storm::TOP_LEVEL.each do |name|
  Object.const_set(name, RedStorm::Storm.const_get(name)) unless Object.const_defined?(name)
end

# RedStorm's name for Storm's Config, because Ruby had a constant Config.
module Backtype
  Config = RedStorm::Storm::Config
end
