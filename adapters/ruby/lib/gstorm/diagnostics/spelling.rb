# frozen_string_literal: true

module Gstorm
  # Suggestions ("did you mean") for error messages.
  module Spelling
    module_function

    # Returns the most similar word of the dictionary, or nil.
    def nearest(word, dictionary)
      require "did_you_mean"
      DidYouMean::SpellChecker.new(dictionary: dictionary.map(&:to_s)).correct(word.to_s).first
    rescue LoadError
      nil
    end

    # "" or ", did you mean x?"
    def suggestion(word, dictionary)
      near = nearest(word, dictionary)
      near ? ", did you mean #{near}?" : ""
    end
  end
end
