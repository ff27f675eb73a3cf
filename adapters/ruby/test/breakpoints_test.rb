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

  def test_a_remote_debugger_keeps_its_methods
    source = <<~RUBY
      require "gstorm"
      module DEBUGGER__; UI_ServerBase = Class.new; end
      module Kernel; def debugger = caller_locations(1, 1)[0].lineno; end
      class Binding; alias break debugger; alias b debugger; end
      class B < Gstorm::Bolt
        on_receive { |_| [debugger, binding.break] }
      end
      class T < Gstorm::Topology; bolt B; end
    RUBY
    task(source, "b", inputs: { "source" => %w[n] }, outputs: { "default" => %w[a b] }) { |host| assert_equal [6, 6], host.handle(1)[0]["tuple"] }
  end
end
