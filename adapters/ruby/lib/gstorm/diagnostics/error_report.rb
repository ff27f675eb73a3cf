# frozen_string_literal: true

require "gstorm/errors"
require "gstorm/diagnostics/position"
require "gstorm/diagnostics/text_advice"

module Gstorm
  # Makes the protocol's error message from an exception.
  module ErrorReport
    module_function

    # at: whether the host knows the fields of the feature error_at. lost: how many tuples, or units of background work,
    # are lost by the error.
    def message(error, tuple, at:, lost: nil)
      position = position_of(error)
      report = { "command" => "error", "msg" => text(error) }
      unless at
        report["msg"] = "#{position}: #{report["msg"]}" if position && own?(error) && user_frames(error).empty?
        return report
      end
      report["class"] = error.class.name || "Exception"
      report.update("file" => position.file, "line" => position.line) if position
      report["id"] = tuple.gstorm_id if tuple
      report["lost"] = lost if lost
      report
    end

    # What the host needs for retry_on and dead_letter_on. An exception may have been extended by a module.
    def match(error, batch) = { "classes" => (error.singleton_class.ancestors - Object.ancestors).filter_map(&:name), "ids" => batch&.map(&:gstorm_id) }.compact

    # The place that an error names is better than a line of a gem that has called the handler.
    def position_of(error)
      raised = Position.of_error(error)
      return raised if raised && Position.users?(File.expand_path(raised.file))

      (error.place if error.respond_to?(:place)) || raised
    end

    # The exception with its causes and the user's part of their backtraces, as valid UTF-8. Ruby's own full_message
    # shows all frames of a cause, most of which belong to this library.
    def text(error)
      causes(error).map { |cause| one(cause) }.join("\ncaused by ").dup.force_encoding(Encoding::UTF_8).scrub
    rescue StandardError
      "#{error.class}: #{error.backtrace&.join("\n")}"
    end

    def own?(error) = error.is_a?(Error) || error.is_a?(FatalError)

    def causes(error)
      chain = [error]
      chain << chain.last.cause while chain.last.cause && !chain.include?(chain.last.cause)
      chain
    end

    def one(error)
      frames = user_frames(error)
      return error.message if own?(error) && frames.empty?

      first, *lines = error.message.b.split("\n")
      headline = first.to_s.empty? ? error.class.to_s : [first, " (#{error.class})", *TextAdvice.for_error(error)&.prepend("; ")].join
      head = frames.index { |frame| Position.users?(frame) } || 0
      frames = frames.map { |frame| frame.delete_prefix("#{Dir.pwd}/") }
      headline = "#{frames[head]}: #{headline}" unless frames.empty?
      lines << "\traised in #{frames.first}" if head.positive?
      [headline, *lines, *frames.drop(head + 1).map { |frame| "\tfrom #{frame}" }].map(&:b).join("\n")
    end

    # The frames outside of this library, or all frames if there are no others. Those of the gems that have
    # called the user's code are left out.
    def user_frames(error)
      frames = error.backtrace || []
      own = frames.reject { |frame| frame.start_with?(*Position::LIBRARIES) }
      last = own.rindex { |frame| Position.users?(frame) }
      own = own[..last] if last
      own = [] if !last && own?(error) && error.respond_to?(:place) && error.place
      own.empty? && !own?(error) ? frames : own
    end
  end
end
