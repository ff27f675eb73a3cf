# frozen_string_literal: true

# The components of matrix.py in Ruby.
require "gstorm"
require "bigdecimal"
require "date"
require "json"
require "time"

TYPES = JSON.parse(File.read("types.json"), symbolize_names: true)
CLASSES = TYPES.keys.zip([Integer, BigDecimal, Integer, Float, String, String, Time, Date, String, Object, Array]).to_h

def native(field, text)
  case field
  when "d" then BigDecimal(text)
  when "n" then Integer(text)
  when "f" then Float(text)
  when "b" then [text].pack("H*")
  when "t" then Time.iso8601(text)
  when "day" then Date.iso8601(text, Date::GREGORIAN)
  when "ok" then text == "true"
  when "list" then JSON.parse(text).map { |n| BigDecimal(n) }
  else text
  end
end

def text_of(field, value)
  return "a-#{value.class}" unless value.is_a?(CLASSES[field])

  case field
  when :d then value.to_s("F")
  when :s, :b then value.unpack1("H*")
  when :t then value.iso8601(6)
  when :list then value.map { |n| n.to_s("F") }.join(",")
  else value.to_s
  end
end

def show(values)
  lines = TYPES.keys.zip(values).reject { |_, value| value.nil? }.map { |field, value| "#{values[0]} #{field} #{text_of(field, value)}\n" }
  File.write("#{ENV.fetch("OUT")}/Ruby.txt", lines.join, mode: "a")
end

class Values < Gstorm::ReliableSpout
  output_fields(**TYPES)

  def each_tuple
    JSON.parse(File.read("values.json")).each do |id, field, text|
      yield [id, *TYPES.keys.drop(1).map { |name| native(field, text) if name.name == field }]
    end
  end
end

class Show < Gstorm::Bolt
  on_receive(emit: false) { |t| show(t.values) }
end

class Keep < Gstorm::Bolt
  state :kept
  on_receive(emit: false) { |t| kept ? show(kept) : self.kept = t.values }
end
