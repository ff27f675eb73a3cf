# frozen_string_literal: true

require_relative "lazy_gems"

module Gstorm
  module Boot
    # Finds the Gemfile, and the gems that are installed beside it. The Gemfile is that of BUNDLE_GEMFILE, of the
    # topology's folder, or of the working directory.
    module Bundle
      class << self
        # Sets the load path for a topology's file. If the Gemfile can't be used, it returns a warning and the Gemfile's
        # path and continues without it, because old projects often have a Gemfile that is only for their tools.
        # root: the folder of its Rails application, if any.
        # GSTORM_BUNDLER=0 turns all of this off.
        def setup(file, root = nil)
          return if ENV["GSTORM_BUNDLER"] == "0"

          folders = [*root, File.dirname(file), "."].map { |folder| File.expand_path(folder) }
          gemfile = ENV["BUNDLE_GEMFILE"] || folders.map { |folder| "#{folder}/Gemfile" }.find { |path| File.file?(path) }
          add_vendored([*(gemfile && File.dirname(gemfile)), *folders])
          message = gemfile && follow(gemfile)
          [message, gemfile] if message
        end

        private

        # Finds gems that bundle install has put into its usual folder, even if there is no Gemfile and no
        # .bundle/config (as in Docker's image of Ruby, or if bundler was configured by the environment). Other
        # installed gems are still found, because an empty last entry of GEM_PATH stands for the default folders.
        def add_vendored(folders)
          abi = "#{RUBY_VERSION[/\A\d+\.\d+/]}.0"
          gems = folders.map { |folder| "#{folder}/vendor/bundle/ruby/#{abi}" }.find { |path| File.directory?(path) } or return
          ENV["GEM_PATH"] = [gems, ENV["GEM_PATH"]].join(File::PATH_SEPARATOR)
          Gem.clear_paths unless Object.autoload?(:Gem)
        end

        def follow(gemfile)
          ENV["BUNDLE_GEMFILE"] = gemfile
          LazyGems.load
          decimal_paths = installed_paths("bigdecimal")
          require "bundler"
          Bundler.ui = Bundler::UI::Silent.new
          Bundler.setup
          $LOAD_PATH.concat(decimal_paths) unless $LOAD_PATH.resolve_feature_path("bigdecimal")
          nil
        rescue LoadError
          "there is a Gemfile, but bundler is not installed"
        rescue StandardError, SyntaxError => e
          "the Gemfile can't be used: #{brief(e.message)}"
        end

        # The library needs bigdecimal, which Bundler hides since Ruby 3.4 unless the Gemfile names it or gstorm.
        # Under bundle exec, RubyGems itself lists only the bundle's gems, so this reads the folders.
        def installed_paths(name)
          files = (Gem.path | Gem.default_path).flat_map do |folder|
            Dir.glob("specifications/#{name}-[0-9]*.gemspec", base: folder).map { |file| File.join(folder, file) }
          end
          files.filter_map { |file| Gem::Specification.load(file) }.max_by(&:version)&.full_require_paths || []
        end

        # Bundler lists every missing gem once per platform.
        def brief(message)
          gems = message[/\ACould not find (.+) in /, 1]&.split(", ")&.uniq or return message.lines.first&.strip
          "#{gems.first(3).join(", ")}#{" and #{gems.size - 3} more" if gems.size > 3} not installed"
        end
      end
    end
  end
end
