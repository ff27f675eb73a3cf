# frozen_string_literal: true

# The gem for a Gemfile that names this repository by a git URL: the library, and an extension that builds the program.
Gem::Specification.load("#{__dir__}/adapters/ruby/gstorm.gemspec").dup.tap do |spec|
  spec.files = spec.files.map { |file| "adapters/ruby/#{file}" }
  spec.require_paths = ["adapters/ruby/lib"]
  spec.bindir = "adapters/ruby/exe"
  spec.executables = ["gstorm"]
  spec.extensions = ["adapters/ruby/ext/extconf.rb"]
end
