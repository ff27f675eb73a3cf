require "gstorm"

class Numbers < Gstorm::Topology
  stream(Builtin["generate", count: 5], id: :numbers).filter { |t| t.n > 2 }.each(:twice) { |t| t.n * 2 }
end
