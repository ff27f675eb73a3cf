# frozen_string_literal: true

require "gstorm/errors"
require "gstorm/logger"

module Gstorm
  # Finds replacements for Java classes by their names. Only some classes of Storm and a few others have one.
  module JavaClass
    STORM = /\A(backtype\.storm|org\.apache\.storm|redstorm\.storm\.jruby)\./

    # A Java package in JRuby's syntax: java.lang.System, Java::BacktypeStorm::Config.
    class Package < Module
      def initialize(name)
        super()
        @name = name
      end

      def const_missing(name) = const_set(name, JavaClass.find("#{@name}.#{name}"))

      def method_missing(name, *args)
        return super unless args.empty?

        name.match?(/\A[A-Z]/) ? JavaClass.find("#{@name}.#{name}") : Package.new("#{@name}.#{name}")
      end

      def respond_to_missing?(_name, _include_private = false) = true
    end

    # A Java class without a replacement. Importing it is allowed, because old files often import classes that they
    # don't use. Using it is an error.
    class Missing < Module
      attr_reader :name

      def initialize(name)
        super()
        @name = name
      end

      def to_s = name
      def method_missing(*) = raise(NotAvailableError, "the Java class #{name} is not available in gstorm")
      def new(*) = method_missing
      def component_class(_args) = method_missing
      def const_missing(_constant) = method_missing
      def respond_to_missing?(_name, _include_private = false) = false
    end

    # java.lang.System.
    module System
      PROPERTIES = Hash.new { |_, key| key.to_s.start_with?("java.") ? "none (gstorm)" : nil }

      module_function

      def properties = PROPERTIES
      def get_property(key) = PROPERTIES[key]
      def getProperty(key) = PROPERTIES[key]
      def getenv(name) = ENV[name]
      def current_time_millis = Process.clock_gettime(Process::CLOCK_REALTIME, :millisecond)
      def currentTimeMillis = current_time_millis
      def nano_time = Process.clock_gettime(Process::CLOCK_MONOTONIC, :nanosecond)
      def nanoTime = nano_time
    end

    # org.apache.log4j.Logger and slf4j's LoggerFactory.
    module Log4jLogger
      def self.get_logger(name) = Logger.new(name.to_s)
      def self.getLogger(name) = get_logger(name)
    end

    OTHERS = { "java.lang.System" => System, "org.apache.log4j.Logger" => Log4jLogger, "org.slf4j.LoggerFactory" => Log4jLogger }.freeze

    class << self
      # Defines a constant for a class, which is given by its name or as find returned it. The block gets the package
      # and the class's name, and may return another name for the constant.
      def import(class_or_name, target)
        clazz = class_or_name.is_a?(Module) ? class_or_name : find(class_or_name.to_s)
        package, _, simple = (class_or_name.is_a?(Module) ? clazz.name : class_or_name.to_s).rpartition(/\.|::/)
        constant = block_given? ? yield(package, simple) : simple
        target.const_set(constant, clazz) unless same?(target, constant, clazz)
        clazz
      end

      def find(name)
        OTHERS[name] || storm(name) || Missing.new(name)
      end

      private

      def same?(target, constant, clazz)
        target.const_defined?(constant, false) && target.const_get(constant).equal?(clazz)
      end

      def storm(name)
        return unless name.match?(STORM)

        require "red_storm/storm"
        simple = name.split(".").last.to_sym
        RedStorm::Storm.const_get(simple) if RedStorm::Storm.const_defined?(simple, false)
      end
    end
  end
end
