# frozen_string_literal: true

require "gstorm/errors"

module Gstorm
  # Makes the statements that take no block refuse one. Ruby ignores such a block, so count { |t| t.n > 1 } would count all tuples.
  module Blockless
    BRACES = "put the arguments of bolt, spout, stream or to in parentheses, or use do ... end"

    # What to write instead of a block, by statement.
    ADVICE = {
      count: "select the tuples first, as in select { |t| ... }.count",
      sum: "add a field first, as in each(:x) { |t| ... }, and then use sum(:x)",
      top: "add a field first, as in each(:x) { |t| ... }, and then use top(10, by: :x)",
      group_by: "add a field first, as in each(:key) { |t| ... }.group_by(:key)",
      dedupe: "add a field first, as in each(:key) { |t| ... }.dedupe(:key)",
      once: "add a field first, as in each(:key) { |t| ... }.once(:key, within: 60)",
      join: "add a field to both flows, as in each(:key) { |t| ... }, and join with on: :key",
      project: "use map(:a, :b) { |t| ... }",
      event_time: "pass the name of a field",
      from: "pass the names of fields, as in from Words, fields: :word",
      list_state: "a list is empty at first",
      set_state: "a set is empty at first",
      sql: "pass functions by name, as in score: ->(note) { ... }",
      "[]": BRACES
    }.freeze
    private_constant :BRACES, :ADVICE

    # Makes methods of a module raise a DefinitionError when they get a block. names: by default all of its own public methods without a
    # block parameter. advice: what to write instead, for the methods that have no advice of their own.
    def self.guard(owner, names = nil, advice: nil)
      names ||= owner.public_instance_methods(false).reject { |name| owner.instance_method(name).parameters.assoc(:block) }
      guards = Module.new
      names.each do |name|
        guards.define_method(name) do |*args, &block|
          Blockless.refuse(name, advice, shown: name == :[] ? "#{self.name}[...]" : name) if block
          super(*args)
        end
        guards.__send__(:ruby2_keywords, name)
      end
      owner.prepend(guards)
    end

    # Raises the DefinitionError for a statement that has got a block. shown: its name in the message.
    def self.refuse(name, advice = nil, shown: name)
      raise DefinitionError, "#{shown} takes no block: #{ADVICE[name] || advice || "pass its values as arguments, and remove the block"}"
    end
  end
end
