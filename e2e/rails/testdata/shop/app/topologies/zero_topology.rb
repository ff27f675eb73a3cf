# Eager loading defines this one last.
class ZeroTopology < Gstorm::Topology
  spout Builtin["lines", path: "missing.txt"]
end
