# frozen_string_literal: true

require "gstorm/diagnostics/position"

module Gstorm
  # Defines class methods that declare hooks. A hook can be written in three ways: on_init { ... }, on_init
  # :some_method, def on_init.
  module Hooks
    # hook :on_ack, :id defines the class method on_ack, and an instance method on_ack that does nothing unless the
    # class declares the hook. Its block or method gets as many arguments as there are parameters, or fewer if it takes
    # fewer.
    def hook(name, *parameters)
      define_singleton_method(name) { |method_name = nil, &block| implement(name, parameters.size, method_name, &block) }
      define_method(name) { |*| nil }
      private name
    end

    # The names of the methods that may have the code of a hook of the class.
    def self.method_names(clazz, name)
      written = clazz.ancestors.find { |ancestor| ancestor.instance_variable_get(:@gstorm_hook_methods)&.key?(name) }
      [name, :"#{name} as written", written&.instance_variable_get(:@gstorm_hook_methods)&.fetch(name)].compact
    end

    # The Position where a hook of the object was written, or nil.
    def self.place(object, name)
      method_names(object.class, name).each do |candidate|
        method = object.method(candidate) if object.respond_to?(candidate, true)
        method = method.super_method if method&.owner.respond_to?(:gstorm_wrapper?)
        place = method && Position.of_method(method)
        return place if place
      end
      nil
    end

    # How many of the given number of arguments a block or method accepts.
    def self.arguments(callable, given)
      parameters = callable.parameters.map(&:first)
      parameters.include?(:rest) ? given : [parameters.count { |kind| %i[req opt].include?(kind) }, given].min
    end

    # How many arguments are required once the block or method is an instance method.
    def self.required(callable)
      callable.arity.negative? ? ~callable.arity : callable.arity
    end

    private

    # Turns blocks into methods, so that return, instance variables and private methods work in them. A block may take
    # fewer parameters than there are arguments, because RedStorm once ran blocks with instance_exec, which allows that.
    def implement(name, arguments, method_name = nil, &block)
      if block
        define_block(name, arguments, block)
      elsif method_name && method_name.to_sym != name
        (@gstorm_hook_methods ||= {})[name] = method_name
        define_method(name) { |*args| __send__(method_name, *args.first(Hooks.arguments(method(method_name), args.size))) }
      end
    end

    def define_block(name, arguments, block)
      return define_method(name, &block) if Hooks.arguments(block, arguments) == arguments && Hooks.required(block) <= arguments

      body = :"#{name} as written"
      taken = Hooks.arguments(block, arguments)
      required = Hooks.required(block)
      define_method(body, &block)
      define_method(name) { |*args| __send__(body, *args.first(taken).fill(nil, taken...[taken, required].max)) }
    end
  end
end
