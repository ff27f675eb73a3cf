# Records Ruby's minor version, and how many objects this process has allocated.
at_exit do
  File.write("#{ENV.fetch("GUARD_DIR")}/#{Process.pid}.objects", "#{RUBY_VERSION[/\d+\.\d+/]} #{GC.stat(:total_allocated_objects)}")
end
