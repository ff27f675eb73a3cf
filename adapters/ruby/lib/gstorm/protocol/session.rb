# frozen_string_literal: true

require "gstorm/runtime/background"
require "gstorm/diagnostics/error_report"
require "gstorm/protocol/inbox"
require "gstorm/diagnostics/metric_log"
require "gstorm/protocol/outbox"
require "gstorm/protocol/wire_values"
require "gstorm/types/tags"

module Gstorm
  # A task's side of the multilang protocol: the handshake, and messages in both directions.
  #
  # If the host offers gstorm's extension, the session uses the features that both know, such as batches. Otherwise
  # (Storm) it speaks the classic protocol.
  class Session
    EXTENSION = "gstorm"
    FEATURES = %w[finished busy error_at batch columns level end profile steps started].freeze
    PARENT_GRACE_SECS = 2
    TIME_LIMIT_CONFIG = "topology.subprocess.timeout.secs"
    SILENCE_SECS = 30 # after which Storm takes a component for hung, if its configuration says nothing

    # Writes to the host. Collectors use it directly, because they do so for each tuple.
    attr_reader :outbox

    # Reads from the host.
    attr_reader :inbox

    # When the oldest running handler was called, for a task that runs several; nil if none is running.
    attr_writer :busy_since

    # The StepMeter of a flow's bolt.
    attr_writer :steps

    # For how many seconds after the time limit a handler is reported as within it, because the task ends the handler itself.
    attr_writer :grace

    # The component's configuration and context as the host has sent them. Both are nil before the handshake.
    attr_reader :config, :context

    # The maximum number of handlers between two readings of the clock, and the seconds in which they have to finish for
    # it.
    MAX_PACE = 64
    QUICK_SECS = 0.001

    def initialize(input, output)
      @outbox = Outbox.new(output)
      @inbox = Inbox.new(input, Logger.method(:level=)) { answer_heartbeat }
      @inbox.on_profile = method(:sample)
      @initialized = false
      @waiting = [] # messages from before the handshake
      @pace = 1
      @features = []
      @metrics = MetricLog.new(self)
      @parent = Process.ppid
    end

    # Reads the host's first message and answers it. Raises Hangup if there is none. features: what the component can do beside
    # FEATURES.
    def handshake(features = [])
      message = take or raise Hangup
      @config = message["conf"] || IndifferentHash.new
      @context = message["context"] || IndifferentHash.new
      send_message(accept(message[EXTENSION], FEATURES + features))
      note_pid(message["pidDir"])
      @open = true
      @waiting.each { |waiting| send_message(waiting) }
      @outbox.preface = -> { background_change(Background.busy?) } if feature?("end")
      @inbox.start_polling { watch }
    end

    # Returns the next message, or nil at the end of the input.
    def take
      @busy_since = nil
      @outbox.flush unless @inbox.any?
      text = @inbox.take
      @outbox.busy = @inbox.any?
      text && WireValues.load(text).tap { text.clear }
    rescue JSON::ParserError => e
      log(Logger::LEVELS[:error], "the host has sent invalid JSON: #{e.message[0, 200]}")
      retry
    end

    # Must be called before each handler.
    def handling
      @busy_since = clock
      @inbox.handling
      @outbox.flush_old(@busy_since, quick: @pace > 1)
    end

    # Replaces handling for many handlers in a row. Returns how many of them may run before the next call. That is one
    # while handlers are slow, because each call writes messages that have been collected for too long.
    def pace
      before = @busy_since
      handling
      return @pace = 1 unless before

      elapsed = @busy_since - before
      @pace = elapsed < QUICK_SECS ? [@pace * 2, MAX_PACE].min : (@pace * QUICK_SECS / elapsed).ceil
    end

    # When the running handler was called, or nil if none is running.
    def busy_since
      since = @busy_since
      since && @changed && @changed > since ? @changed : since
    end

    # Sets a block that returns the tuple being handled. Components that call pace need it: see note_handled.
    def handles(&block) = @handled = block

    def feature?(name) = @features.include?(name)
    def batches? = feature?("batch")

    # Whether the host speaks Storm's protocol without gstorm's extension.
    def classic? = @features.empty?

    # Must be called when the component is initialized. A host that isn't told how long a handler has been running takes a
    # component for hung if it gets no answer. So from now on there is none while a handler has been running for more than half
    # of the time that the host waits.
    def initialized!
      @busy_since = clock # the time of the initialization is not that of a handler
      @initialized = true
      @patience = time_limit&.fdiv(2) if classic?
      return unless feature?("started")

      send_text('{"command":"started"}')
      flush
    end

    # The seconds after which the host takes a handler for hung; nil: never.
    def time_limit
      limit = (@config[TIME_LIMIT_CONFIG] || @config["supervisor.worker.timeout.secs"] || SILENCE_SECS).to_f
      limit if limit.positive?
    end

    # Sends a message, given as JSON text.
    def send_text(text) = @outbox.send(text)

    # Sends an emit that asks for task ids, and waits for them.
    def ask_ids(text)
      answer = nil
      @outbox.send(text) { answer = @inbox.expect_ids }
      @outbox.flush
      @inbox.ids(answer)
    end

    # Asks for the states of keys, given as JSON texts. Returns the values of each as {name => value}, and whether the host has no values at
    # all. Yields if they may have Tags.
    def states(keys)
      @outbox.send(%({"command":"get","keys":[#{keys.join(",")}]}))
      @outbox.flush
      text = @inbox.values or raise Hangup, "the host has ended the input before it has sent states"
      yield if block_given? && text.include?(Tags::MARK)
      WireValues.load(text).values_at("values", "empty")
    end

    # Adds an emit that does not ask for task ids to the current batch: see BatchFrame.
    def emit(stream, task, head, values) = @outbox.emit(stream, task, head, values)

    # Answers a spout's command.
    def answer = batches? ? @outbox.sync : sync

    # wire_id: an Integer for a tuple that came in a batch, otherwise JSON text.
    def ack(wire_id)
      wire_id.is_a?(Integer) ? @outbox.ack(wire_id) : @outbox.send(%({"command":"ack","id":#{wire_id}}))
    end

    def fail(wire_id)
      wire_id.is_a?(Integer) ? @outbox.fail(wire_id) : @outbox.send(%({"command":"fail","id":#{wire_id}}))
    end

    # Says that there is nothing more to emit. Hosts that don't know this message don't get it.
    def finished
      @outbox.send('{"command":"finished"}') if feature?("finished")
    end

    # type: "count" or "gauge".
    def metric(name, value, type)
      return @metrics.note(name, value, type) if classic?

      send_message("command" => "metrics", "name" => name.to_s, "params" => value, "type" => type)
    end

    # Sends a line for the log. Lines from before the handshake are sent after it.
    def log(level, message)
      send_or_wait("command" => "log", "msg" => message, "level" => level)
    end

    # Logs that user code ends the process at this place.
    def tell_exit(place, how)
      log(Logger::LEVELS[:error], "#{place}: #{how} was called")
      flush
    end

    # Reports an error of the component, with its place. tuple: the tuple that caused it, if any. lost: how many tuples,
    # or units of background work, are lost by it. batch: the tuples that fail together.
    def error(error, tuple = nil, lost: nil, batch: nil)
      report = ErrorReport.message(error, tuple, at: feature?("error_at"), lost: lost)
      report["match"] = ErrorReport.match(error, batch) if feature?("error_at") && @config["gstorm.errors"]
      send_or_wait(report)
    end

    # Samples where the component's time goes, for so many seconds.
    def sample(seconds)
      require "gstorm/diagnostics/profile"
      @profile ||= Profile.new(self) do |stacks|
        send_message("command" => "profile", "params" => stacks)
        flush
      end
      @profile.extend(seconds)
    end

    # Whether a handler runs.
    def busy? = !@busy_since.nil?

    def flush = @outbox.flush

    # Records that the component has closed normally, so that the process may end.
    def done! = @done = true

    # Says that the component has closed, and what the process still waits for.
    def waits_for(what)
      send_message("command" => "end", "msg" => what) if feature?("end")
    end

    # Sends the last messages before the process ends. If the host gets no "end", it knows that something else has ended
    # the process.
    def finish
      @metrics.finish
      @steps&.report(last: true)
      change = background_change(false) # all background work is finished or reported as lost
      @outbox.send(change) if change
      @outbox.send('{"command":"end"}') if @done && feature?("end")
      @outbox.flush
    end

    def clock = Process.clock_gettime(Process::CLOCK_MONOTONIC)

    # Closes the pipes in a process that was forked from the task.
    def leave
      @left = true
      @inbox.close
      @outbox.close
    end

    def left? = @left

    # Raises the error in the handlers' thread. Called by a signal handler.
    def interrupt(error) = @outbox.interrupt(error)

    private

    def accept(offer, known)
      return { "pid" => Process.pid } unless offer.is_a?(Hash) && offer["v"].to_i >= 1

      @features = known & Array(offer["features"])
      { "pid" => Process.pid, EXTENSION => { "v" => 1, "features" => @features } }
    end

    # Storm's supervisor finds remaining processes by these files.
    def note_pid(dir)
      File.write(File.join(dir, Process.pid.to_s), "") if dir && File.directory?(dir)
    rescue SystemCallError => e
      log(Logger::LEVELS[:warn], "can't write the pid file: #{e.message}")
    end

    # Returns the message that says whether background threads have work, or nil if that has not changed. If the process
    # is killed while they have, the host knows that work is lost.
    def background_change(busy)
      return if busy == (@background || false)

      @background = busy
      busy ? '{"command":"background"}' : '{"command":"background","idle":true}'
    end

    def send_or_wait(message)
      @open ? send_message(message) : @waiting << message
    end

    def send_message(message)
      @outbox.send(JSON.generate(message))
    end

    def answer_heartbeat
      initializing = ',"initializing":true' unless @initialized # read first: busy_since is reset before it changes
      unfinished = initializing || @inbox.pending?
      since = busy_since
      since ||= clock if unfinished && feature?("busy") # any other answer says that everything before the heartbeat is done
      return if @patience && since && clock - since > @patience
      return @outbox.send('{"command":"sync","idle":true}') if !since && feature?("end") && idle?
      return sync unless since && feature?("busy")

      @outbox.send(%({"command":"sync","busy":#{reported(clock - since).round(3)}#{initializing}}))
    end

    def reported(secs) = @grace && secs < time_limit + @grace ? [secs, time_limit].min : secs

    # Whether the component has no work at all: the handlers' thread waits for input, and the only other thread is that
    # of Inbox. Only the handlers' thread can know this, because it may just have taken a tuple that another thread
    # doesn't see.
    def idle? = @outbox.owner? && !@inbox.any? && Thread.list.size <= 2

    def sync = @outbox.send('{"command":"sync"}')

    # pace reads the clock only from time to time, so @busy_since may be the start of an earlier handler. If the tuple
    # has changed since the previous call of this method, the current handler has begun after that call.
    def note_handled
      tuple = @handled&.call
      @changed = @noted unless tuple.equal?(@tuple)
      @tuple = tuple
      @noted = clock
    end

    # Called by the background thread of Inbox. If the host was killed, it also ends the process, because a handler that
    # never returns would keep it running for ever.
    def watch
      @outbox.try_flush
      note_handled
      Background.report(self)
      @steps&.report
      return unless @inbox.ended? && Process.ppid != @parent

      sleep PARENT_GRACE_SECS
      exit!(1)
    end
  end
end
