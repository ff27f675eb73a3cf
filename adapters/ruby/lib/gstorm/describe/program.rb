# frozen_string_literal: true

module Gstorm
  # Finds the program gstorm.
  module Program
    INSTALLED = File.expand_path("../../../libexec/gstorm", __dir__)

    class << self
      # Returns the command that starts gstorm: the environment variable GSTORM, else the program of this gem, else
      # "gstorm", which the PATH resolves.
      def find
        named = ENV["GSTORM"].to_s
        named.empty? ? installed || "gstorm" : named
      end

      # Returns the path of the program that was installed with this gem, or nil.
      def installed
        INSTALLED if File.file?(INSTALLED)
      end
    end
  end
end
