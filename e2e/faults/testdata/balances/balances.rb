# Running balances by a bolt with threads, a batching bolt and a flow, which fail at random. The argument is the input.
require "gstorm"

def booked(balance, amount) = balance + amount >= 0 ? balance + amount : balance

def call_out
  sleep rand / 200
  raise "on purpose" if rand < 0.01
end

class Account < Gstorm::Bolt
  output_fields :account, :balance
  concurrency 8
  list_state :amounts
  on_receive do |t|
    amounts << booked(amounts.sum, t.amount) - amounts.sum
    emit key, amounts.sum
    call_out
  end
end

class Batches < Gstorm::Bolt
  output_fields :account, :balance
  concurrency 8
  state(:balance) { 0 }
  on_batch(every: 0.1) do |account, tuples|
    tuples.each { |t| emit account, self.balance = booked(balance, t.amount) }
    call_out
  end
end

class Balances < Gstorm::Topology
  configure do
    set "gstorm.state.cache", 5
    set "gstorm.commit.secs", 0.2
  end
  sink = ->(name) { Gstorm::Builtin["file", path: "#{ARGV[0]}.#{name}"] }
  bookings = stream(Gstorm::Builtin["json_lines", path: ARGV[0], fields: %w[account amount]]).group_by(:account)
  bookings.to(Account).to(sink["bolt"])
  bookings.to(Batches).to(sink["batches"])
  bookings.persistent_aggregate(:balance) { |balance, t| call_out.then { booked(balance || 0, t.amount) } }.concurrency(8).to(sink["flow"])
end
