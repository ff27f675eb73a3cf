# frozen_string_literal: true

require "json"
require "set"
require "gstorm/diagnostics/position"
require "gstorm/errors"
require "gstorm/protocol/wire_values"
require "gstorm/types/tags"

module Gstorm
  # Calls the migrations of a bolt's states for the values that the host sends. The bolt itself is not created.
  class MigrationTask
    def initialize(session, states)
      @session = session
      @states = states.to_h { |state| [state.name, state] }
    end

    # Runs until the host closes the input. Returns the exit status.
    def run
      Signal.trap("INT", "IGNORE") # Ctrl-C reaches gstorm too, which then ends the process
      while (message = @session.take)
        answer(@states.fetch(message["state"]), message["from"], message["old"])
      end
      @session.done!
      0
    end

    private

    # Sends the results up to the first error.
    def answer(state, from, values)
      migration = state.migrations.fetch(from)
      texts = []
      begin
        values.each { |old| texts << text(state, migration.call(Tags.restore(old)), from + 1 == state.version) }
      rescue Exception => e # rubocop:disable Lint/RescueException -- every exception is reported to the host
        @session.error(e)
      end
      at = Position.of_method(migration) if migration.respond_to?(:source_location)
      @session.send_text(%({"command":"migrated","new":[#{texts.join(",")}],"file":#{at&.file.to_json},"line":#{at&.line.to_i}}))
    end

    # Returns a result as JSON text. last: whether the bolt has to be able to read it.
    def text(state, result, last)
      return "null" if result.nil?

      result = result.to_a if state.collection && result.is_a?(Set)
      data = map_entries(state, result) { |value| plain(Tags.write(state.conversion&.of?(value) ? state.conversion.dump(value) : value)) }
      text = JSON.generate(data)
      map_entries(state, WireValues.load("[#{text}]")[0]) { |value| state.conversion.load(Tags.restore(value)) } if last && state.conversion
      text
    rescue JSON::JSONError, EncodingError, TypeError, ArgumentError, EmitError => e
      raise StateError, "the result #{result.inspect[0, 100]} can't be stored: #{e.message[0, 200]}", cause: nil
    end

    # Replaces each entry of a collection, or the value of any other state.
    def map_entries(state, value, &block)
      return yield value unless state.collection && (value.is_a?(Hash) || value.is_a?(Array))

      value.is_a?(Hash) ? value.to_h { |key, entry| [name(key), yield(entry)] } : value.map(&block)
    end

    # Returns a value with Strings as the keys of its Hashes. Raises a TypeError if JSON would change it in another way.
    def plain(value, depth = 0)
      raise TypeError, "it is nested too deeply" if depth > WireValues::MAX_DEPTH

      case value
      when Hash then value.to_h { |key, inner| [name(key), plain(inner, depth + 1)] }
      when Array then value.map { |inner| plain(inner, depth + 1) }
      else WireValues.plain?(value) ? value : raise(TypeError, "JSON has no form for #{value.inspect[0, 100]} (#{value.class})")
      end
    end

    def name(key)
      return key.name if key.is_a?(Symbol)

      key.is_a?(String) ? key : raise(TypeError, "the key #{key.inspect} is no String")
    end
  end
end
