package gstorm

// Storm's configuration keys that gstorm uses, with the names of org.apache.storm.Config. What a key means, its default and its
// limits are in the table in config_table.go, and in docs/reference/configuration.md, which is made from it.
const (
	TopologyName                = "topology.name"
	TopologyDebug               = "topology.debug"
	TopologyWorkers             = "topology.workers"
	TopologyAckerExecutors      = "topology.acker.executors"
	TopologyTasks               = "topology.tasks"
	TopologyMaxTaskParallelism  = "topology.max.task.parallelism"
	TopologyMaxSpoutPending     = "topology.max.spout.pending"
	TopologyMessageTimeout      = "topology.message.timeout.secs"
	TopologyEnableTimeouts      = "topology.enable.message.timeouts"
	TopologyTickFreq            = "topology.tick.tuple.freq.secs"
	TopologySubprocessTimeout   = "topology.subprocess.timeout.secs"
	SupervisorWorkerTimeout     = "supervisor.worker.timeout.secs"
	TopologyReceiveBuffer       = "topology.executor.receive.buffer.size"
	TopologyEnvironment         = "topology.environment"
	TopologySpoutWaitMillis     = "topology.spout.wait.progressive.level3.sleep.millis"
	TopologyErrorInterval       = "topology.error.throttle.interval.secs"
	TopologyMaxErrorPerInterval = "topology.max.error.report.per.interval"
	TopologySerializer          = "topology.multilang.serializer" // see Config.Serializer
	TopologyPriority            = "topology.priority"
	TopologyTaskCPU             = "topology.component.cpu.pcore.percent"
	TopologyTaskMemory          = "topology.component.resources.onheap.memory.mb"
	TopologyTaskOffHeapMemory   = "topology.component.resources.offheap.memory.mb"
)

// gstorm's own keys.
const (
	// StartTimeout limits the time from a child's start to its answer to the handshake, in seconds; 0 or less: no limit. It also
	// limits the silence until the child's first answer to anything else.
	StartTimeout = "gstorm.start.timeout.secs"
	// RestartMax is how many times in a row a task may die without having done anything before the topology fails; 0: no limit.
	RestartMax = "gstorm.restart.max"
	// Restart says what happens when the process of a task dies: always (the default) starts it again, up to RestartMax; never
	// fails the topology at once.
	Restart = "gstorm.restart"
	// OutputTimeout is for how many seconds a bolt may get tuples without a result before the alert no-output; 0: it never has that alert.
	OutputTimeout = "gstorm.output.timeout.secs"
	// RestartAfter replaces a task's process after some work, against memory leaks. The value is a number of tuples that a bolt
	// has received or a spout has emitted, or an age such as 30m. No tuple fails, and it does not count as a death. The tasks of
	// a component take turns. A spout must find its position again in the new process.
	RestartAfter = "gstorm.restart.after"
	// RetryMax is how many times in a row a spout's message may fail or time out before its tuple goes to the dead-letter list.
	// The spout is then told that it was acked. 0 (the default): as in Storm, the spout is told of every failure.
	RetryMax = "gstorm.retry.max"
	// ErrorRules has "retry" or "dead_letter" for each name of a class of errors. Those of a bolt come before those of the topology.
	// RetryOn and DeadLetterOn set it.
	ErrorRules = "gstorm.errors"
	// ErrorNames lists the classes in ErrorRules that were written as strings. The bolt's library checks that they exist.
	ErrorNames = "gstorm.errors.names"
	// RetryPause is how many seconds pass before a spout is told that a message has failed for the second time in a row. It doubles with
	// each failure, up to 10 seconds, so that a database that is down does not get the same tuples thousands of times. 0: none.
	RetryPause = "gstorm.retry.pause.secs"
	// RetryDeadLetters limits the dead letters that a topology keeps on one machine; the default is 10000. When the list is full,
	// spouts are told of failures again.
	RetryDeadLetters = "gstorm.retry.dead.letters"
	// Acks says whether a bolt answers its tuples. Set false for shell bolts that never ack, such as Storm's oldest examples.
	// gstorm then acks each tuple when the bolt has handled it, which it learns from the answer to a heartbeat that it sends
	// after the tuples. Until then the tuple fails if the process dies. Acks and fails that the bolt sends anyway count. Tuples
	// that it emits without an anchor are not tracked.
	Acks = "gstorm.acks"
	// Activate says whether a spout is sent activate and deactivate, which some libraries do not know. auto (the default) sends
	// them and stops waiting for answers after the first one that is missing for ActivateTimeout. always waits for the answers as
	// for any other; never does not send them.
	Activate = "gstorm.activate"
	// ActivateTimeout is how many seconds a spout may take to answer activate, deactivate, ack or fail before gstorm stops
	// waiting for answers to that command.
	ActivateTimeout = "gstorm.activate.timeout.secs"
	// CommandsAhead says whether a spout of Storm's protocol may get several commands (next, ack, fail) at once: up to eight
	// nexts, never more than topology.max.spout.pending allows, and only while it answers each quickly and has tuples. It then
	// does not wait for gstorm between two commands. This is unsuitable for a library that starts on a command before it has
	// finished the previous one, as storm.js does. Also, a spout whose next sleeps for seconds hears of acks and of the end that
	// much later. auto (the default) does it for scripts that load Storm's own storm.py or storm.rb from their folder, always for
	// all, never for none.
	CommandsAhead = "gstorm.commands.ahead"
	// TaskIDsAhead says whether a component of Storm's protocol may get the task IDs of later emits in advance, if they do not
	// depend on values (no consumer, one task, all, global, shuffle). A library that waits for task IDs at every emit, as
	// storm.py and storm.rb do, then works several times as fast. The library must keep answers that come early. auto (the
	// default) does it for scripts that load Storm's own storm.py or storm.rb from their folder, always for all, never for none.
	TaskIDsAhead = "gstorm.task.ids.ahead"
	// TaskIDsUsed says whether a component uses the task IDs that its emits return. With false, a component that may get them in
	// advance (TaskIDsAhead) gets empty ones, so that it does not wait even if they depend on values (fields grouping over
	// several tasks).
	TaskIDsUsed = "gstorm.task.ids.used"
	// Serializer is the encoding of messages to and from shell components: json (the default), or msgpack as pystorm and
	// streamparse use with -s msgpack. It overrides TopologySerializer. gstorm's own libraries only use JSON.
	Serializer = "gstorm.serializer"
	// PluginEnv lists the variables of gstorm's own environment that the processes of components in Go get, in addition to PATH,
	// HOME, locale, proxies, settings of Go's runtime and variables that begin with GSTORM_. "*" passes all. Variables of
	// TopologyEnvironment are always passed.
	PluginEnv = "gstorm.plugin.env"
	// RubyYJIT says whether components on gstorm's Ruby library run with Ruby's just-in-time compiler. auto (the default): from
	// Ruby 3.3 on, if it is available and neither RUBYOPT nor RUBY_YJIT_ENABLE mentions it. always: also with Ruby 3.1 and 3.2,
	// whose compilers are older (3.1's is experimental). never: gstorm does not turn it on.
	RubyYJIT = "gstorm.ruby.yjit"
	// Preload says whether tasks are forked from a preloader, where there is something to share: a Rails application, or the
	// results of Python's @preload. The default is true. With false, each process loads everything itself.
	Preload = "gstorm.preload"
	// Concurrency is how many tuples a task of a bolt handles at a time. In Go, Declarer.Concurrency and Flow.Concurrency set it.
	Concurrency = "gstorm.concurrency"
	// CallSignature lets dead letters of a function of SQL be read, and follow edits. It lists the text of the call, and then the names of the
	// columns in the field row, with "" for those that the query does not read.
	CallSignature = "gstorm.call.signature"
	// OrderKey says that a function of SQL emits its results in order by a key, also if calls are retried. It lists the numbers of the
	// key's columns in the field row, as strings. With an empty list all rows have the same key. For a step of a flow it lists fields.
	OrderKey = "gstorm.order.key"
	// ConcurrencyOrdered says that the concurrent steps of a flow emit their results in the order in which the tuples arrived.
	ConcurrencyOrdered = "gstorm.concurrency.ordered"
	// Vectorized says that a function of SQL gets a list of values for each argument, and returns a list of results.
	Vectorized = "gstorm.vectorized"
	// ReceiveBufferBytes limits the bytes of values in one task's queue, in addition to the limit of tuples in
	// TopologyReceiveBuffer.
	ReceiveBufferBytes = "gstorm.receive.buffer.bytes"
	// TraceRate is how many tuple trees per second each spout task traces, where traces can be seen (gstorm run --ui, a cluster).
	// A trace shows what happened to each tuple, and when. The default is 1; 0 turns it off. Trees of messages that have failed
	// before are traced in addition.
	TraceRate = "gstorm.trace.rate"
	// TimeField is the field of a spout's tuples that has their event time: seconds or milliseconds since 1970, or a text such as
	// 2026-01-31T12:00:00Z. Without it, or on a stream without that field, the time of a tuple is when it was emitted. It can be a
	// nested field, as in "meta.at", or several fields, as in "date, time", whose values are joined by spaces.
	TimeField = "gstorm.time.field"
	// TimeFormat is the format of TimeField: directives of strptime, such as "%d.%m.%Y %H:%M", or the unit of a number since 1970,
	// such as "milliseconds". Without it, the spellings of ReadTime are recognized.
	TimeFormat = "gstorm.time.format"
	// TimeZone is the IANA name of the zone of event times that have no offset. The default is UTC.
	TimeZone = "gstorm.time.zone"
	// TimeStatic says that a spout's tuples hold from the beginning of time. Joins wait until it has finished, or is idle. gstorm sets
	// it for a file without event times that is only used as the table of joins.
	TimeStatic = "gstorm.time.static"
	// TimeOptional says that TimeField may be null, as in a delete that has only its key. Such a tuple has the earliest event time, and
	// does not move the watermark. Otherwise it is reported and lost.
	TimeOptional = "gstorm.time.optional"
	// TimeLag is how many seconds older than the latest tuple before it a spout's tuple may be. Windows wait that much longer.
	TimeLag = "gstorm.time.lag.secs"
	// TimeLateness is for how many seconds of event time a closed window takes late rows, if it corrects its results; see TimeRevises.
	TimeLateness = "gstorm.time.lateness.secs"
	// TimeLatenessWindows is how many closed windows, one for each key, a task keeps for that.
	TimeLatenessWindows = "gstorm.time.lateness.windows"
	// TimeRevises says when a bolt emits the result of a window again: "after-end", "filtered", "when-late" or "always". With "guarded" it never does, and refuses rows that would make a second result. "upstream" marks a bolt once before such a window. gstorm sets it.
	TimeRevises = "gstorm.time.revises"
	// NetChanges has a query emit the net changes of its aggregates, and not each one. gstorm sets it if all consumers keep a table.
	NetChanges = "gstorm.stream.net.changes"
	// StreamKind is "table" if the rows of a component's default stream replace earlier ones. gstorm sets it.
	StreamKind = "gstorm.stream.kind"
	// StreamKey has the fields that identify a row of such a table, if they are known. gstorm sets it.
	StreamKey = "gstorm.stream.key"
	// TimeIdle is after how many seconds without a tuple windows no longer wait for a spout's task.
	TimeIdle = "gstorm.time.idle.secs"
	// TimeAhead is how many seconds the times of a spout's tuples may be ahead of those of the slowest spout before the same windows.
	// A spout that is further ahead is not asked for tuples, so that windows do not fill the memory while a backlog is read. 0: no limit.
	TimeAhead = "gstorm.time.ahead.secs"
	// Windows says which tuples a bolt gets together: it has the options of the built-in bolt window, such as {"length": 60}. The
	// bolt then gets a tuple for each window, with the fields window_start, window_end and tuples.
	Windows = "gstorm.window"
	// CallSteps says which steps of a flow a function of SQL runs. It is a JSON text, which spec/flows.md describes. gstorm sets it.
	CallSteps = "gstorm.call.steps"
	// CallCode has the digests of the code that a function of SQL runs for a flow over tables. gstorm sets it.
	CallCode = "gstorm.call.code"
	// ToldTime says that a bolt in Go implements TimeBolt. The built-in windows set it.
	ToldTime = "gstorm.time.told"
	// Lookups says how the built-in bolt sql uses each of its inputs: as a stream, or as a table of lookups. The bolt sets it.
	Lookups = "gstorm.lookups"
	// FunctionName is the name of the function whose calls a spout in Go takes (Function). The built-in spout drpc sets it.
	FunctionName = "gstorm.function"
	// ToldCalls says that a bolt in Go implements CallBolt. The built-in windows by call set it.
	ToldCalls = "gstorm.call.told"
	// States declares the states of a bolt: an object with a member for each. Its options are ttl, the seconds after which a value that is
	// not written is forgotten, collection (list, map or set), version, and migrate, the versions from which it has a migration.
	// gstorm's libraries set it; in Go, Declarer.State does.
	States = "gstorm.state"
	// Timers says that a bolt uses timers. It needs the setting States, too, which can be empty. gstorm's libraries set both; in Go,
	// Declarer.Timers does.
	Timers = "gstorm.timers"
	// TimerNames lists the timers for which a bolt has callbacks. The library for Ruby sets it; other bolts have one callback for all.
	TimerNames = "gstorm.timers.names"
	// StateEdits lists which stored states are renamed, reset or dropped when the topology starts (gstorm run --rename-state).
	StateEdits = "gstorm.state.edits"
	// Positions says that a spout can go on where an earlier process or run was. gstorm's libraries and built-in spouts set it.
	Positions = "gstorm.positions"
	// Writes says that a bolt gets its tuples in groups with names, to write them to another system. The built-in bolt outbox makes them.
	// gstorm's libraries set it for writers. Builder.WriterFunc does so in Go.
	Writes = "gstorm.writer"
	// WriterRecord says that a transactional sink reads the number of its last batch from its target, so that the host can compare it with the
	// checkpoint. Built-in sinks, gstorm's libraries and Builder.CheckedWriterFunc set it.
	WriterRecord = "gstorm.writer.record"
	// Guarantee is the strongest delivery guarantee that a component allows, if that is weaker than exactly-once: AtLeastOnce or
	// AtMostOnce. Built-in connectors set it, and the libraries for bolts that emit without anchors. It only changes what Topology.Promise says.
	Guarantee = "gstorm.guarantee"
	// StateOf names the component whose state a bolt in Go reads (Collector.Kept). The built-in bolt state_query sets it.
	StateOf = "gstorm.state.of"
	// StateNames are the names by which views show the states of a bolt: an object such as {"value": "n"}. gstorm's libraries set it for flows.
	StateNames = "gstorm.state.names"
	// FieldTypes tells the library of a component the types of its streams; see spec/types.md. gstorm sets it.
	FieldTypes = "gstorm.types"
	// StateCache is how many keys a bolt's process keeps the state of.
	StateCache = "gstorm.state.cache"
	// StateCacheSize is about how many megabytes of values that cache keeps, as JSON.
	StateCacheSize = "gstorm.state.cache.mb"
	// StateMemory is the memory budget of each worker's state in megabytes. Cold values beyond it spill to disk.
	StateMemory = "gstorm.state.memory.mb"
	// StateSpillDir is the directory on whose disk state spills.
	StateSpillDir = "gstorm.state.spill.dir"
	// CommitEvery is how many seconds pass between two commits of a run that keeps its state (gstorm run --state), and of a topology in a
	// cluster. A cluster keeps the state of topologies that set it, and of those in which a bolt declares state.
	// gstorm submit sets it if a built-in bolt holds data.
	CommitEvery = "gstorm.commit.secs"
	// AcceptLoss says that the spouts go on although their sources have dropped what follows the stored positions (gstorm run --accept-loss).
	// See TaskContext.Missing.
	AcceptLoss = "gstorm.accept.loss"
	// Unbounded says that the topology is meant to run until it is stopped, so it raises an alert if its spouts finish.
	Unbounded = "gstorm.unbounded"
	// Resnapshot lists the tables of which change capture takes a new snapshot (gstorm run --resnapshot), by their names in the option tables.
	Resnapshot = "gstorm.resnapshot.tables"
	// ResnapshotID identifies the request of Resnapshot. A spout stores it in its offset, and so acts once however often it restarts.
	ResnapshotID = "gstorm.resnapshot.id"
	// SlotTakeover lists the replication slots of PostgreSQL that the topology takes from their owners, each as SLOT@POSITION. An entry has no
	// effect once its slot has left that position.
	SlotTakeover = "gstorm.slot.takeover"
	// Spouts puts built-in spouts in the place of others: an object with a member for each ID, such as
	// {"tweets": {"builtin": "json_lines", "options": {"path": "archive.json"}}}.
	Spouts = "gstorm.spouts"
	// First has spouts read an archive before their own source: an object as for Spouts.
	First = "gstorm.first"
	// FirstWrites says that writers also get what comes of these archives.
	FirstWrites = "gstorm.first.write"
	// RebuildSince is the date or time from which a rebuild writes and deletes rows.
	RebuildSince = "gstorm.rebuild.since"
	// RebuildID has gstorm run apply --rebuild once for each value, also to the same code.
	RebuildID = "gstorm.rebuild.id"
	// RebuildAccept lists the reasons for other results that a rebuild is not refused for. See docs/operate/rebuild.md.
	RebuildAccept = "gstorm.rebuild.accept"
	// Needs lists the tags that a node of a cluster must have to run a component's tasks.
	Needs = "gstorm.needs"
	// EnforceResources makes the declared memory and CPU of a component limits, which cgroups enforce. Without it they only guide the
	// scheduler. See docs/operate/troubleshooting.md.
	EnforceResources = "gstorm.resources.enforce"
	// WorkersPerNode limits the workers of a topology on one node of a cluster; 0 (the default): no limit.
	WorkersPerNode = "gstorm.workers.per.node"
	// AutoscaleMax turns autoscaling on: it is the largest number of tasks that a component gets. In the configuration of the topology
	// it applies to the bolts with the user's code and to Kafka spouts. See docs/operate/autoscaling.md.
	AutoscaleMax = "gstorm.autoscale.max.tasks"
	// AutoscaleMin is the smallest number of tasks that autoscaling gives a component; the default is 1.
	AutoscaleMin = "gstorm.autoscale.min.tasks"
	// AutoscaleGrow is within how many seconds an overloaded component gets more tasks.
	AutoscaleGrow = "gstorm.autoscale.grow.secs"
	// AutoscaleShrink is for how many seconds a component must have had too many tasks before it gets fewer.
	AutoscaleShrink = "gstorm.autoscale.shrink.secs"
	// AutoscaleCatchUp is within how many seconds a backlog should be processed. Autoscaling adds the tasks that this takes.
	AutoscaleCatchUp = "gstorm.autoscale.catchup.secs"
)

// MaxTraceRate is the largest value of TraceRate.
const MaxTraceRate = 1000
