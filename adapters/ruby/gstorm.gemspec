# frozen_string_literal: true

Gem::Specification.new do |spec|
  spec.name = "gstorm"
  # Read, not loaded: Bundler evaluates this file in processes that run another copy of the library.
  spec.version = File.read("#{__dir__}/lib/gstorm/version.rb")[/VERSION = "(.+)"/, 1]
  spec.summary = "Storm topologies in Ruby, run by gstorm without a JVM"
  spec.description = "The stream processor gstorm, its spouts, bolts and topologies for Ruby, and RedStorm's DSL on plain Ruby."
  spec.authors = ["The gstorm authors"]
  spec.homepage = "https://github.com/gstorm/gstorm"
  spec.license = "Apache-2.0"
  spec.required_ruby_version = ">= 3.1"
  spec.files = Dir["lib/**/*.*", "README.md", "LICENSE*", base: __dir__]
  # scripts/dist sets the platform, and adds the program. Otherwise this is the library alone.
  if (platform = ENV["GSTORM_GEM_PLATFORM"])
    spec.platform = platform
    spec.files += ["libexec/gstorm"]
    # gem install accepts a file of another platform, and RubyGems then only reports that it can't find the gem.
    spec.post_install_message = "This gem runs only on #{platform}. If `gem env platform` differs, install that platform's gem."
    spec.bindir = "exe"
    spec.executables = ["gstorm"]
  end
  spec.require_paths = ["lib"]
  spec.add_dependency "bigdecimal", ">= 3.1" # since Ruby 3.4, Bundler loads it only if the bundle has it
  spec.metadata = { "rubygems_mfa_required" => "true" }
end
