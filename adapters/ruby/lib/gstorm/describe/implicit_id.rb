# frozen_string_literal: true

module Gstorm
  # The default id of a component and the default name of a topology. This is RedStorm's rule with all its exceptions
  # (ParseJSON is parse_js_on), because existing topologies refer to these ids in `source 'id'`.
  module ImplicitId
    module_function

    def of(name)
      name.to_s.split("::").last.to_s.gsub(/(.)([A-Z])/, '\1_\2').downcase
    end
  end
end
