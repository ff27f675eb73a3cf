# frozen_string_literal: true

# Runs all tests: ruby -Ilib -Itest test/run.rb
require "test_helper"

# A suite that hangs gets this signal.
Signal.trap("QUIT") do
  Thread.list.each { |thread| warn thread.inspect, *thread.backtrace }
  exit! 1
end

Dir[File.join(__dir__, "**/*_test.rb")].sort.each { |file| require file }
