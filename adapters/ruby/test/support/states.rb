# frozen_string_literal: true

require_relative "batches"

# Plays the host for a bolt with state: keeps the values, answers questions for them, and gives failed tuples to the bolt again.
class States
  OFFER = { "v" => 1, "features" => %w[finished busy error_at batch columns state records] }.freeze

  # values: {key => {state => value}}, each key an Array. asked: the keys of each question. emitted: the values of the tuples. batches:
  # all batches. errors: the texts of the errors. timers: {key => {name => [tuple, milliseconds]}}.
  attr_reader :values, :asked, :emitted, :batches, :errors, :timers

  # Whether its answers say that there are no values at all.
  attr_writer :reports_empty

  # Returns a batch with its records as the puts that they stand for.
  def self.without_records(batch)
    return batch unless batch["shapes"]

    puts = batch["puts"].map do |put|
      next put unless put[0].is_a?(Integer)

      (state, *members), key, *values = batch["shapes"][put[0]], *put.drop(1)
      [state, key.is_a?(Array) ? key : [key], members.empty? ? values[0] : members.zip(values).to_h]
    end
    batch.except("shapes").merge("puts" => puts)
  end

  def initialize
    @values = {}
    @asked = []
    @emitted = []
    @batches = []
    @errors = []
    @timers = {}
    @open = {}
    @last = 0
  end

  # Continues with a process, which gets the tuples that its predecessor has not answered.
  def host=(host)
    @host = host
    rows = @open.values
    @open.clear
    give(*rows)
  end

  # Sends tuples in one frame, and reads until all are acked, or the block returns true.
  def handle(*rows, &done)
    give(*rows)
    read until done ? done.call : @open.empty?
    self
  end

  # Calls the handlers of timers, given as names and keys, and reads until that is done.
  def call(*timers)
    give(*timers, comp: "__system", stream: "__timer", task: -1)
    read until @open.empty?
    self
  end

  # Sends tuples in one frame.
  def give(*rows, comp: "source", stream: "default", task: 1)
    return if rows.empty?

    @host.write("first" => @last + 1, "comp" => comp, "stream" => stream, "task" => task, "batch" => rows)
    rows.each { |row| @open[@last += 1] = row }
  end

  # Reads one message.
  def read
    message = @host.read
    case message["command"]
    when "get" then answer(message["keys"])
    when "error" then @errors << message["msg"]
    when "batch" then apply(States.without_records(message))
    end
  end

  private

  def answer(keys)
    @asked << keys
    @host.write("command" => "values", "values" => keys.map { |key| @values[key] || {} }, "empty" => @reports_empty && @values.empty?)
  end

  def apply(batch)
    @batches << batch
    batch["emits"]&.each { |group| group["tuples"].each { |_, *rows| @emitted.concat(Batches.tuples_of(rows)) } }
    batch["puts"]&.each { |state, key, *value| value.empty? ? @values[key]&.delete(state) : (@values[key] ||= {})[state] = value.first }
    batch["timers"]&.each { |timer, key, *at| at.empty? ? @timers[key]&.delete(timer) : (@timers[key] ||= {})[timer] = at }
    batch["acks"]&.each { |ids| Range.new(*Array(ids).minmax).each { |id| @open.delete(id) } }
    give(*batch["fails"].map { |id| @open.delete(id) }) if batch["fails"]
  end
end
