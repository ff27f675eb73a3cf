# frozen_string_literal: true

# Helpers for messages in batches.
module Batches
  OFFER = { "v" => 1, "features" => %w[finished busy error_at batch columns] }.freeze
  SYNC = { "command" => "sync" }.freeze

  # Returns the tuples that follow the anchors in a batch, which may be a column.
  def self.tuples_of(rows) = rows[0] == 1 ? rows[1].zip : rows

  def batch(first, *words) = { "first" => first, "comp" => "source", "stream" => "default", "task" => 1, "batch" => words.map { |word| [word] } }

  # Returns the task's messages until the block returns true, each as [head, values, stream, task], [:fail, id], [:ack, id],
  # :sync, or the message itself.
  def said(host)
    events = []
    until yield(events)
      message = host.read
      message["command"] == "batch" ? unpack(message, events) : events << (message == SYNC ? :sync : message)
    end
    events
  end

  def unpack(message, events)
    message["emits"]&.each do |group|
      group["tuples"].each do |head, *rows|
        Batches.tuples_of(rows).each { |values| events << [head, values, group["stream"], group["task"]].compact }
      end
    end
    %w[fails acks].each do |list|
      message[list]&.each { |ids| Range.new(*Array(ids).minmax).each { |id| events << [list.chop.to_sym, id] } }
    end
    events << :sync if message["sync"]
  end

  def answered(host, count)
    said(host) { |events| events.count { |event| event.is_a?(Array) && event.first.is_a?(Symbol) } >= count }
  end

  # Sends a next and returns the messages up to its sync.
  def credit(host, count, **ends)
    host.write({ "command" => "next", "id" => "", "n" => count }.merge(ends.transform_keys(&:to_s)))
    said(host) { |events| events.last == :sync }[0...-1]
  end
end
