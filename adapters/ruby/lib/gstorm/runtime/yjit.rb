# frozen_string_literal: true

module Gstorm
  # Turns on Ruby's just-in-time compiler, which a process can do from Ruby 3.3 on. Older versions need a switch on the
  # command line, which gstorm adds if the configuration says always.
  module Yjit
    KEY = "gstorm.ruby.yjit"

    class << self
      # Follows the component's configuration: always, never, or auto, which is the default and means on unless the
      # environment configures the compiler.
      def start(config, env = ENV, compiler = default)
        return unless compiler.respond_to?(:enable) && !compiler.enabled?

        mode = config[KEY] || "auto"
        compiler.enable if mode == "always" || mode == "auto" && !decided?(env)
      end

      private

      def default = defined?(RubyVM::YJIT) ? RubyVM::YJIT : nil

      # Whether the environment configures the compiler.
      def decided?(env) = env.key?("RUBY_YJIT_ENABLE") || env["RUBYOPT"].to_s.match?(/jit/)
    end
  end
end
