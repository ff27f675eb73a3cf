# frozen_string_literal: true

module Gstorm
  # Finds the object that describes a component to its topology. Such an object has name, implementation, outputs,
  # config and problems(kind), and new_instance if the component runs in a Ruby task.
  #
  # Classes of this library, shell commands and built-in components return it from component_class(args). Any other Ruby
  # class is treated as one of Storm's plain components, whose kind follows from its methods.
  module ComponentClass
    module_function

    def of(clazz, args)
      return clazz.component_class(args) if clazz.respond_to?(:component_class)

      require "gstorm/describe/native_class"
      NativeClass.new(clazz, args)
    end

    # Returns a new object of the class. args: an Array of positional arguments, a Hash of keyword arguments, or one
    # value.
    def instance(clazz, args)
      case args
      when nil then clazz.new
      when Hash then clazz.new(**args.transform_keys(&:to_sym))
      else clazz.new(*args)
      end
    end
  end
end
