require "gstorm"

class Hours < Gstorm::Topology
  visit = { at: Time, page: String, ms: Integer }
  stream(Builtin["json_lines", path: "$VISITS", follow: true, fields: visit.keys, types: visit]) { event_time :at, lag: 60 }
    .reject { |t| t.page.empty? }
    .group_by(:page).tumbling_window(3600).sum(:ms, :ms)
    .to Builtin["postgres", url: "$TARGET", table: "hours", upsert: %w[page window_start]]
end
