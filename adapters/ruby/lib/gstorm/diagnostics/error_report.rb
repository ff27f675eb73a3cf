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
      position = Position.of_error(error) || (error.place if error.respond_to?(:place))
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
      headline = "#{frames.first}: #{headline}" unless frames.empty?
      [headline, *lines, *frames.drop(1).map { |frame| "\tfrom #{frame}" }].map(&:b).join("\n")
    end

    # The frames outside of this library, relative to the working directory, or all frames if there are no others.
    def user_frames(error)
      frames = error.backtrace || []
      own = frames.reject { |frame| frame.start_with?(Position::LIBRARY) }
      own = frames if own.empty? && !own?(error)
      own.map { |frame| frame.delete_prefix("#{Dir.pwd}/") }
    end
  end
end
