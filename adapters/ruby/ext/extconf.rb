# frozen_string_literal: true

# Builds the program when Bundler installs the gem from a git URL. The gems of a release contain it instead.
abort "gstorm: Windows is not supported: use Linux, macOS or WSL 2" if Gem.win_platform?
exit 1 unless system(File.expand_path("../../../scripts/build-program", __dir__), File.expand_path("../libexec/gstorm", __dir__))
File.write("Makefile", "all install clean:\n") # RubyGems runs make next
