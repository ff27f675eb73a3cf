# frozen_string_literal: true

require "test_helper"

# The library gives no warnings under `ruby -w`, which users may set by RUBYOPT.
class WarningsTest < Minitest::Test
  include TopologySource

  LIB = File.expand_path("../lib", __dir__)
  FOR_SCRIPTS = File.expand_path("../../../host/child/storm/ruby", __dir__) # what scripts started as commands load
  WARN = { "RUBYOPT" => "-w" }.freeze

  def test_every_file_loads_without_warnings
    files = Dir["#{LIB}/**/*.rb"].sort - ["#{LIB}/gstorm/boot.rb"] # boot.rb starts a process; the tests below run it
    files = files.grep_v(%r{/lib/generators/|/active_record_writer\.rb\z}) # these need Rails, which only e2e/rails installs
    files.delete("#{LIB}/gstorm/rspec.rb") if Gem.find_files("rspec/core.rb").empty? # the gate installs it
    assert_equal "", load_files(files)
    assert_equal "", load_files(Dir["#{FOR_SCRIPTS}/**/*.rb"].sort)
  end

  def test_describing_gives_no_warnings
    described = describe("java_import 'backtype.storm.tuple.Fields'\nrequire 'minitest'\n#{topology}", env: WARN)

    assert_equal ["t", ""], [described.topology["name"], described.stderr]
  end

  def test_a_task_gives_no_warnings
    task(topology, "b", env: WARN) do |host|
      host.handle("a")

      assert_equal ["", 0], [host.stderr, host.finish.exitstatus]
    end
  end

  private

  def topology
    <<~RUBY
      require "gstorm"
      class S < Gstorm::Spout; output_fields :a; on_send { }; end
      class B < Gstorm::Bolt; on_receive { |tuple| tuple.a }; end
      class T < Gstorm::Topology; spout(S); bolt(B) { source S, :shuffle }; end
    RUBY
  end

  # Returns what Ruby prints.
  def load_files(files)
    Open3.capture2e(RbConfig.ruby, "-w", "-I#{LIB}", "-e", "ARGV.each { |file| require file }", *files, stdin_data: "").first
  end
end
