# frozen_string_literal: true

require "test_helper"

# Breakpoints in processes without a terminal.
class BreakpointsTest < Minitest::Test
  include TopologySource

  def test_a_breakpoint_in_a_handler_ends_the_process_with_advice
    %w[binding.irb binding.pry binding.break debugger].each do |call|
      source = "require 'gstorm'\nclass B < Gstorm::Bolt\non_receive { |_| #{call} rescue nil }\nend\nclass T < Gstorm::Topology\nbolt B\nend"
      task(source, "b", inputs: { "source" => %w[n] }) do |host|
        host.tuple(1)
        assert_match(/topology.rb:3.*#{call} can't stop here.*rdbg --attach/, host.take_until("error").last["msg"])
        assert_equal 1, host.status.exitstatus
      end
    end
  end

  def test_a_breakpoint_in_the_file
    assert_match "topology.rb:2: error: binding.irb can't stop here", problem("require 'gstorm'\nbinding.irb")
  end
end
