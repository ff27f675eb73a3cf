# frozen_string_literal: true

require "gstorm/context"

module Gstorm
  # The methods of Storm's TopologyContext by which a task finds its place, as Java and as JRuby spell them.
  class Context
    {
      this_task_id: :task_id, this_task_index: :task_index, this_component_id: :component_id,
      this_streams: :output_streams, component_tasks: :component_tasks
    }.each do |name, own|
      alias_method name, own unless name == own
      alias_method :"get_#{name}", own
      alias_method :"get#{name.to_s.split("_").map(&:capitalize).join}", own
    end
  end
end
