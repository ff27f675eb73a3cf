# One error is raised inside Rails, and the other after the handler has returned.
class MistakesTopology < Gstorm::Topology
  class Wrong < Gstorm::Bolt
    output_fields :a, :b
    on_receive do |t|
      Order.find(-1) if t.n == 1
      [1, 2, 3]
    end
  end

  spout Builtin["json_lines", path: "-", fields: %w[n]], id: :numbers
  bolt(Wrong) { from :numbers }
  bolt(Builtin["log"]) { from Wrong }
end
