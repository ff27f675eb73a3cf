require "gstorm"

class WordCount < Gstorm::Topology
  stream(Builtin["lines", path: ARGV])
    .flat_map(word: String) { |t| t.line.split }
    .group_by(:word).count
    .to Builtin["file", path: "-"]
end
