# frozen_string_literal: true

module Gstorm
  # The base class of this library's errors.
  class Error < StandardError; end

  # A topology has a declaration that can't be described.
  class DefinitionError < Error; end

  # Something that Storm or RedStorm has, and gstorm does not have (yet).
  class NotAvailableError < Error; end

  # A tuple can't be sent: its stream is unknown, it has a wrong number of values, or JSON has no form for a value. The
  # error fails the tuple that is being handled and is reported; the process continues.
  class EmitError < Error
    # The Position of the code that returned the values, if the backtrace doesn't show it because the handler has
    # returned.
    attr_accessor :place
  end

  # A state was used where it has no key, or has a value that can't be kept.
  class StateError < Error
    # The Position of the handler that has left such a value.
    attr_accessor :place
  end

  # Work in the background was not finished when the process had to end.
  class CutOffError < Error
    # The Position of the unfinished work.
    attr_reader :place

    def initialize(what, place)
      @place = place
      super("cut off at the end: #{what}")
    end
  end

  # A mistake in the program that no retry can correct. It ends the process, and is not a StandardError, so that handlers don't rescue it.
  class FatalError < Exception # rubocop:disable Lint/InheritException
    # The Position of the mistake, if the backtrace doesn't show it.
    attr_reader :place

    def initialize(message = nil, place = nil)
      @place = place
      super(message)
    end
  end

  # Interrupts a call of a concurrent bolt that has taken too long. It is not a StandardError, so that a handler's retry doesn't rescue it.
  class CallTimeout < Exception; end # rubocop:disable Lint/InheritException

  # The host has closed its end of a pipe. It is not a StandardError, so that handlers don't rescue it by accident.
  class Hangup < Exception; end # rubocop:disable Lint/InheritException
end
