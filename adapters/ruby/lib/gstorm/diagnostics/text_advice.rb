# frozen_string_literal: true

module Gstorm
  # Advice for text that isn't valid in its encoding. Usually it comes from a file that isn't UTF-8, which Ruby notices
  # only when the text is processed.
  module TextAdvice
    # The messages of Ruby, and of libraries like csv, for invalid text.
    INVALID = /\binvalid byte sequence in |\Ainput string invalid\z/i
    MARKS = { "\xFF\xFE".b => "BOM|UTF-16LE", "\xFE\xFF".b => "BOM|UTF-16BE" }.freeze
    # Bytes that are characters in Windows-1252 but not in ISO-8859-1.
    WINDOWS = /[\x80-\x9F]/n

    module_function

    # For a string that can't be sent.
    def for_string(string)
      bytes = string.b
      reading(MARKS[bytes.byteslice(0, 2)] || (bytes.match?(WINDOWS) ? "Windows-1252" : "ISO-8859-1"))
    end

    # Says why a string can't be a part of a state, and what helps. A conversion would give the handler another string after a restart.
    def for_state(string)
      return %(is binary, not UTF-8: use force_encoding("UTF-8") for text, and Base64 for other bytes) if string.encoding == Encoding::BINARY
      return %(is #{string.encoding}, not UTF-8: use encode("UTF-8")) if string.valid_encoding?

      "is not valid #{string.encoding} (#{for_string(string)})"
    end

    # For an exception. Returns nil if its reason is another one.
    def for_error(error)
      reading("ISO-8859-1") if error.is_a?(Encoding::InvalidByteSequenceError) || error.message.match?(INVALID)
    rescue ArgumentError, EncodingError # the message itself has invalid text
      nil
    end

    def reading(encoding)
      %(if it is from a file, set the file's encoding: File.foreach(path, encoding: "#{encoding}:UTF-8"))
    end
  end
end
