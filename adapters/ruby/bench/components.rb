# frozen_string_literal: true

require "gstorm"
require "gstorm/flows/flow_bolt"

SENTENCES = File.readlines(File.join(__dir__, "../../../bench/components/sentences.txt"), chomp: true).freeze

# Writes to stderr how many seconds of CPU time a component has used.
module Timed
  def gstorm_open(...)
    super
    @begin = cpu
  end

  def gstorm_close
    IO.for_fd(2, "w", autoclose: false).syswrite("#{cpu - @begin}\n") # warn writes to the log
    super
  end

  private

  def cpu = Process.clock_gettime(Process::CLOCK_PROCESS_CPUTIME_ID)
end

# Each class is a different kind of component for bench.rb.
class Split < Gstorm::Bolt
  output_fields :word
  on_receive { |t| t.text.split.map { |word| [word] } }
end

class Each < Gstorm::Bolt
  output_fields :word
  on_receive(emit: :each) { |t| t.text.split }
end

class Emit < Gstorm::Bolt
  output_fields :word
  on_receive { |t| t.text.split.each { |word| emit word } }
end

class Count < Gstorm::Bolt
  output_fields :word, :count
  on_init { @counts = Hash.new(0) }
  on_receive(emit: false) { |t| @counts[t.text] += 1 }
end

class Running < Gstorm::Bolt
  output_fields :word, :count
  on_init { @counts = Hash.new(0) }
  on_receive { |t| [t.text, @counts[t.text] += 1] }
end

# Running, with state.
class Kept < Gstorm::Bolt
  output_fields :word, :count
  state(:count) { 0 }
  on_receive { |t| [t.text, self.count += 1] }
end

class Sentences < Gstorm::Spout
  output_fields :sentence
  on_init { @n = 0 }
  on_send(reliable: true) do
    @n += 1
    [@n, SENTENCES[@n % SENTENCES.size]]
  end
end

class Lines < Gstorm::ReliableSpout
  output_fields :sentence
  def each_tuple = SENTENCES.cycle { |sentence| yield sentence }
end

class Positions < Gstorm::Spout
  output_fields :sentence
  on_init { @n = 0 }
  on_position { @n }
  on_seek { |n| @n = n }
  on_send { SENTENCES[(@n += 1) % SENTENCES.size] }
end

# Flows, whose bolts are named by their steps.
Gstorm::FlowBolt.prepend(Timed)

BOLTS = [Split, Each, Emit, Count, Running, Kept].freeze
[Sentences, Lines, Positions, *BOLTS].each { |component| component.prepend(Timed) }

class BenchTopology < Gstorm::Topology
  flow = stream(spout(Sentences))
  flow.flat_map(:word) { |t| t.sentence.split }
  flow.flat_map(:word) { |t| t.sentence.split }.filter { |t| t.word.size > 1 }.map(:word) { |t| t.word.upcase }
  spout Lines
  spout Positions
  BOLTS.each { |bolt| bolt(bolt) { from Sentences, fields: :text } }
end
