# frozen_string_literal: true

module Gstorm
  # Defines the readers of fields without Ruby's warning about a method object_id, which a user can do nothing about.
  module Quiet
    # Returns the result of the block, which runs without warnings.
    def self.run
      verbose = $VERBOSE
      $VERBOSE = nil
      yield
    ensure
      $VERBOSE = verbose
    end
  end
end
