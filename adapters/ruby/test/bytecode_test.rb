# frozen_string_literal: true

require "open3"
require "test_helper"

# The compiled files of the library in gstorm's cache.
class BytecodeTest < Minitest::Test
  include TopologySource

  def setup
    super
    FileUtils.cp_r(File.expand_path("../lib", __dir__), @dir)
    write("job.rb", "class S < Gstorm::Spout; output_fields :a; on_send { }; end\nclass T < Gstorm::Topology; spout S; end\nwarn Gstorm::VERSION")
  end

  def test_only_a_copy_with_the_directory_is_cached_and_no_file_of_the_user
    files = Dir["#{@dir}/**/*"]
    uncached = run_job

    assert_equal files, Dir["#{@dir}/**/*"]
    cache = fill_cache

    refute_empty cache.grep(/gstorm-bolt/)
    assert_empty cache.grep(/job/)
    inodes = cache.map { |file| File.stat(file).ino }

    assert_equal uncached, run_job
    assert_equal(inodes, cache.map { |file| File.stat(file).ino })
  end

  def test_damaged_and_outdated_files_are_compiled_again
    cache = fill_cache
    right = run_job
    cache.each_with_index { |file, i| i.even? ? File.truncate(file, i * 10) : File.binwrite(file, "\xFF".b * 64, File.size(file) - 64) }

    assert_equal right, run_job
    File.write("#{@dir}/lib/gstorm/version.rb", "warn 'edited'\n", mode: "a")

    assert_match(/edited/, run_job)
  end

  private

  def fill_cache
    Dir.mkdir("#{@dir}/lib/bytecode")
    run_job
    Dir["#{@dir}/lib/bytecode/*"]
  end

  def run_job
    output, status = Open3.capture2e(RbConfig.ruby, "-w", "#{@dir}/lib/gstorm/boot.rb", "describe", "job.rb", chdir: @dir)

    assert_predicate status, :success?, output
    output
  end
end
