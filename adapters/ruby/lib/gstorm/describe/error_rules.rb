# frozen_string_literal: true

require "gstorm/describe/blockless"
require "gstorm/errors"

module Gstorm
  # The declarations retry_on and dead_letter_on of a topology or a bolt. They only name classes; gstorm applies them.
  module ErrorRules
    CONFIG = "gstorm.errors"
    NAMES_CONFIG = "gstorm.errors.names"

    class << self
      # Returns the rules with an action for some classes. As in rescue, modules match too.
      def of(action, classes)
        raise DefinitionError, "#{action}_on needs a class of exceptions" if classes.flatten.empty?

        classes.flatten.to_h do |given|
          raise DefinitionError, "#{action}_on takes classes of exceptions, such as KeyError, not #{given.inspect}" unless matches?(given)

          [given.name, action]
        end
      end

      # Merges two configurations, and the rules in them.
      def merge(config, narrower) = config.merge(narrower) { |key, old, new| key == CONFIG && [old, new].all?(Hash) ? old.merge(new) : new }

      # Raises a DefinitionError if CREATE FUNCTION has named a class that does not exist.
      def check_names(config)
        config[NAMES_CONFIG]&.each do |name|
          found = constant(name)
          raise DefinitionError, "CREATE FUNCTION names #{name}, which is no class of exceptions: correct it, or require its library" unless matches?(found)
          raise DefinitionError, "CREATE FUNCTION names #{name}: write #{found.name}" unless found.name == name
        end
      end

      private

      def matches?(given) = given.is_a?(Module) && given.name && (!given.is_a?(Class) || given <= Exception)

      def constant(name)
        Object.const_get(name)
      rescue NameError
        nil
      end
    end

    # Declares exceptions that mean an outage, with their subclasses. Their tuples are retried without a limit, and these failures do not
    # count against gstorm.retry.max. The rules of a bolt or a step come before those of the topology.
    def retry_on(*classes) = gstorm_add_rules(ErrorRules.of("retry", classes))

    # Declares exceptions that a retry can't fix, with their subclasses. Their tuples become dead letters at once.
    def dead_letter_on(*classes) = gstorm_add_rules(ErrorRules.of("dead_letter", classes))

    # Returns a configuration with the declared rules.
    def gstorm_with_rules(config) = @gstorm_rules ? ErrorRules.merge(config, CONFIG => @gstorm_rules) : config

    Blockless.guard(self, %i[retry_on dead_letter_on])

    private

    def gstorm_add_rules(rules)
      @gstorm_rules = (@gstorm_rules || {}).merge(rules) do |name, old, new|
        old == new ? new : raise(DefinitionError, "#{name} is both retried and a dead letter: remove one of the rules")
      end
      nil
    end
  end
end
