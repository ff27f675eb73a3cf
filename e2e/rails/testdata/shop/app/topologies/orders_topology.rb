# Stores 300 orders, and has the server drop all connections at each 50th. The argument is the kind of the bolt.
class OrdersTopology < Gstorm::Topology
  class Numbers < Gstorm::ReliableSpout
    output_fields :n, :shard
    def each_tuple = 300.times { |n| yield n, n % 7 }
  end

  module Storing
    def store(number)
      seen = Current.user
      Current.user = "user #{number}"
      Order.upsert({ id: number, leaked: seen })
      drop_connections if number % 50 == 25 && Order.where(id: number, dropped: false).update_all(dropped: true) == 1
      nil
    end

    def drop_connections
      Order.connection.execute("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE backend_type = 'client backend'")
    end
  end

  class Plain < Gstorm::Bolt
    include Storing
    on_receive { |t| store(t.n) }
  end

  class Threads < Plain
    concurrency 4
  end

  class Timed < Gstorm::Bolt
    include Storing
    list_state :waiting
    on_receive(emit: false) do |t|
      waiting << t.n
      timer :due, after: 0
    end
    on_timer(:due) do
      waiting.each { |number| Current.set(user: nil) { store(number) } }
      self.waiting = []
    end
  end

  case ARGV.first
  when "flow" then stream(Numbers).shuffle.peek { |t| Object.new.extend(Storing).store(t.n) }.parallelism(3)
  else
    spout Numbers
    bolt({ "threads" => Threads, "timers" => Timed }.fetch(ARGV.first, Plain), id: :store, parallelism: 3) { from Numbers, fields: :shard }
  end
  configure { set "topology.environment", { "SHOP_REGION" => "north" } } if ARGV.first == "environment"
end
