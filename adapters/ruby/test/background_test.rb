# frozen_string_literal: true

require "test_helper"

# Background work that isn't finished when the input of a task ends.
class BackgroundTest < Minitest::Test
  include TopologySource

  # pause: a thread's work, which takes until the test continues.
  def bolt(body, **options, &block)
    File.mkfifo(File.join(@dir, "go"))
    source = <<~RUBY
      require "gstorm"
      require "monitor"
      class B < Gstorm::Bolt
      def work(word) = (log.info "begun"; File.read("go"); log.info "done with \#{word}")
      #{body}
      end
      class T < Gstorm::Topology
        bolt(B) { from "source" }
      end
    RUBY
    task(source, "b", inputs: { "source" => ["word"] }, **options, &block)
  ensure
    File.unlink(File.join(@dir, "go"))
  end

  def go_on = File.write(File.join(@dir, "go"), "")
  def logs(host) = host.messages.filter_map { |message| message["msg"] if message["command"] == "log" }
  def errors(host) = host.messages.filter_map { |message| message.values_at("msg", "line", "lost") if message["command"] == "error" }

  POOL = "on_init { @q = %s.new%s; 2.times { Thread.new { while (word = @q.pop); work(word); end } } }\non_receive { |t| @q << t.word; nil }"

  {
    "a_thread" => "on_receive { |t| Thread.new { work(t.word) }; nil }",
    "a_thread_of_a_thread" => "on_receive { |t| Thread.start { Thread.fork(t.word) { |word| work(word) } }; nil }",
    "a_thread_that_waits_for_a_lock" =>
      "on_init { @m = Mutex.new }\non_receive { |t| 2.times { |i| Thread.new { @m.synchronize { i == 0 ? work(t.word) : log.info('last') } } }; nil }",
    "a_pool" => format(POOL, "Queue", ""),
    "a_pool_with_a_bound" => format(POOL, "SizedQueue", "(3)"),
    "a_pool_that_waits_for_signals" => <<~RUBY,
      on_init do
        @words = [].extend(MonitorMixin)
        @signal = @words.new_cond
        Thread.new { loop { work(@words.synchronize { @signal.wait_while { @words.empty? }; @words.shift }) } }
      end
      on_receive { |t| @words.synchronize { @words << t.word; @signal.signal }; nil }
    RUBY
    "a_pool_of_a_gem" => <<~RUBY,
      GEM = "queue = Queue.new; Thread.new { queue.pop.call while true }; queue"
      on_receive { |t| eval(GEM, binding, "/gems/pool/pool.rb") << -> { work(t.word) }; nil }
    RUBY
    "a_thread_that_polls_a_queue" =>
      "on_init { @q = Queue.new; Thread.new { loop { sleep 0.05; @q.size.times { work(@q.pop) } } } }\n" \
      "on_receive { |t| @q << t.word; Thread.pass until @q.empty?; nil }",
    "a_fork" => "on_receive { |t| fork { File.write('begun', ''); File.read('go'); File.write('done', '') }; nil }",
    "a_process" => "on_receive { |t| spawn('read x < go; echo done > done'); nil }",
    "a_process_that_is_written_to" =>
      "on_init { @pipe = IO.popen('read x < go; cat > done', 'w') }\non_receive { |t| @pipe.puts t.word; nil }",
    "a_child_process" => "on_receive { |t| Process.detach(spawn('echo begun > begun; read x < go; echo done > done')); nil }"
  }.each do |name, body|
    define_method(:"test_#{name}_finishes_its_work") do
      bolt("#{body}\non_close { log.info 'closed' }") do |host|
        host.handle("a")
        host.close_input
        host.take_until("log") until logs(host).include?("closed")
        go_on
        assert_equal 0, host.status.exitstatus
        assert(logs(host).include?("done with a") || File.exist?(File.join(@dir, "done")))
        assert_empty errors(host)
      end
    end
  end

  def test_the_host_is_told_what_the_end_waits_for
    bolt("on_receive { |t| Thread.new { work(t.word) }; nil }", offer: { "v" => 1, "features" => ["end"] }) do |host|
      host.handle("a")
      host.close_input
      assert_equal "thread topology.rb:5", host.take_until("end").last["msg"]
      go_on
      host.status
      assert_equal({ "command" => "end" }, host.messages.last)
    end
  end

  def test_nobody_waits_for_what_does_not_end
    sleeper = Tempfile.new
    bolt(<<~RUBY) do |host|
      on_init do
        Thread.new { sleep 3600 while true }
        Thread.new { IO.pipe.first.read }
        File.write(#{sleeper.path.inspect}, Process.detach(spawn("sleep 3600")).pid)
      end
      on_receive do |t|
        Thread.new { loop { sleep 3600 } }
        Thread.new { sleep }
        Thread.new { Queue.new.pop }
        nil
      end
    RUBY
      host.handle("a")
      assert_equal 0, host.finish.exitstatus
      assert_empty errors(host)
    end
    Process.kill("KILL", Integer(sleeper.read)) # gstorm would kill the process group
  end

  def test_a_thread_may_run_before_its_constructor_returns
    bolt(<<~RUBY) do |host|
      class Early < Thread
        def initialize = super.tap { Thread.pass until stop? }
      end
      on_init { @jobs = Queue.new; Early.new { work(@jobs.pop) } }
      on_receive { |t| Early.new { sleep }; @jobs << t.word; nil }
    RUBY
      host.handle("a")
      host.read until logs(host).include?("begun")
      host.close_input
      Timeout.timeout(Host::PATIENCE_SECS) { go_on }
      assert_equal 0, host.status.exitstatus
      assert_includes logs(host), "done with a"
    end
  end

  def test_what_is_cut_off_is_named_and_lost
    {
      "on_receive { |t| Thread.new { work(1) }; nil }" => [["cut off at the end: thread topology.rb:5", 4, 1]],
      "on_receive { |t| Thread.new { work(1) }.name = 'writer'; nil }" => [["cut off at the end: thread writer", 4, 1]],
      "on_init { @q = Queue.new; Thread.new { work(@q.pop) while true } }\non_receive { |t| 3.times { @q << 1 }; nil }" =>
        [["cut off at the end: thread topology.rb:5", 4, 1], ["cut off at the end: 2 in a Queue", 4, 2]],
      "on_receive { |t| nil }\non_close { work(1) }" => [["cut off at the end: closing", 4, 1]],
      "on_receive { |t| at_exit { log.info 'begun'; sleep }; nil }" => [["cut off at the end: at_exit", 5, 1]]
    }.each do |body, expected|
      bolt(body) do |host|
        host.handle("a")
        host.close_input
        host.take_until("log") until logs(host).include?("begun")
        host.signal("TERM")
        assert_equal 143, host.status.exitstatus, body
        assert_equal expected, errors(host), body
      end
    end
  end

  def test_what_a_thread_raises_is_lost_unless_somebody_asks_for_it
    bolt("on_receive { |t| Thread.new { raise 'disk full' }; nil }") do |host|
      host.handle("a")
      assert_match(/disk full/, host.read["msg"])
      assert_equal 0, host.finish.exitstatus
      assert_equal [[5, 1]], errors(host).map { |_, *rest| rest }
    end
    bolt("on_receive { |t| begin; Thread.new { raise 'disk full' }.join; rescue => e; log.info e.message; end }") do |host|
      host.handle("a")
      host.finish
      assert_equal ["disk full"], logs(host)
      assert_empty errors(host)
    end
  end

  def test_other_ways_to_end_the_process_say_where
    { "exit!" => ["exit!", 1], "Process.exit!(4)" => ["exit!", 4], "abort 'no disk'" => ["exit(1)", 1], "Thread.new { exit 2 }.join" => ["exit(2)", 2] }
      .each do |code, (said, status)|
        bolt("on_receive { |t| #{code} }") do |host|
          host.tuple("a")
          assert_equal status, host.status.exitstatus, code
          assert_equal ["topology.rb:5: #{said} was called"], logs(host), code
        end
      end
  end

  def test_a_signals_handler_may_end_the_process
    bolt("on_init { trap('USR1') { exit! 5 } }\non_receive { |t| Process.kill('USR1', $$); sleep }") do |host|
      host.tuple("a")
      assert_equal 5, host.status.exitstatus
    end
  end

  def test_exit_says_where_and_finishes_the_work_first
    bolt("on_receive { |t| Thread.new { work(t.word) }; exit 3 }") do |host|
      host.tuple("a")
      host.take_until("log") until logs(host).include?("begun")
      go_on
      assert_equal 3, host.status.exitstatus
      assert_equal ["begun", "done with a", "topology.rb:5: exit(3) was called"], logs(host).sort
    end
  end
end
