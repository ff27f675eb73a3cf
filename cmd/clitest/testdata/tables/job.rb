require "gstorm"
require "json"

# Builds the flow of plan.json; see tables_test.go.
class Job < Gstorm::Topology
  plan = JSON.parse(File.read(File.join(ARGV[0], "plan.json")))
  types = { id: Integer, g: Integer, v: Integer }
  a, b = %w[a b].map { |id| table(Builtin["json_lines", path: File.join(ARGV[0], "#{id}.json"), envelope: "debezium", types: types], key: :id, id: id) }
  flow = plan["steps"].reduce(a) do |rows, step|
    case step
    when "filter" then rows.reject { |t| t.v.nil? || t.v % 3 == 0 }
    when "map" then rows.each(:w) { |t| t.v && 2 * t.v + 1 }.map(:id, :g, :v) { |t| [t.id, t.g, t.w] }
    when "flat_map" then rows.flat_map(:id, :g, :v) { |t| Array.new((t.v || 0) % 3) { |i| [t.id, t.g, t.v + i] } }
    when "peek" then rows.peek { puts "called" }
    when "merge" then rows.merge(b)
    when "aggregate" then rows.group_by(:g).aggregate(id: "min(id)", v: "sum(v)").parallelism(plan["tasks"])
    when "top" then rows.group_by(:g).top(2, by: :id).project(:id, :g, :v)
    when "sql" then sql("SELECT id, g, v + 1 AS v FROM r", r: rows)
    else
      other = b.map(:key, :group, :value) { |t| [t.id, t.g, t.v] }
      rows.join(other, on: { g: :key }, left: step == "left", outer: step == "outer").map(:id, :g, :v) { |t| [t.id, t.group, (t.v || 0) + (t.value || 0)] }
    end
  end
  out = File.join(ARGV[0], "out.json")
  last = plan["changes"] ? flow.changes(initial: true) : flow.group_by(:g).aggregate(id: "count(*)", v: "sum(v)")
  last.name(plan["name"]) unless plan["name"].empty?
  last.to Builtin["file", path: out, **(plan["changes"] ? {} : { replace: true })]
end
