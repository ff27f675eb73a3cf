package gstorm

import (
	"maps"
	"slices"
	"strings"
)

// configKey describes a configuration key that gstorm reads. Validate checks values by it, and `make docs` writes it into
// docs/reference/configuration.md and spec/topology.schema.json.
type configKey struct {
	name         string
	topologyOnly bool // the key has no effect in the configuration of a component
	takes        keyValues
	defaultValue any    // nil: the key is not set
	unset        string // shown instead of a default, such as "no limit"; may be empty
	passed       bool   // components get the default in their configuration (DefaultConfig), as from Storm
	meaning      string // Markdown, without a full stop at the end
}

// keySection is a part of the table with a title of its own in docs/reference/configuration.md.
type keySection struct {
	title, about string
	keys         []configKey
}

// keySections is the table of all configuration keys that gstorm reads. The settings of agents have a table of their own, in
// cluster/settings, because they are flags and variables too.
var keySections = []keySection{
	{title: "Delivery and backpressure", keys: []configKey{
		{name: TopologyMessageTimeout, takes: secondsAboveZero, defaultValue: 30, passed: true,
			meaning: "a tree fails if a bolt holds one of its tuples for this long without an answer; time in queues does not count"},
		{name: TopologyEnableTimeouts, takes: boolean, defaultValue: true, passed: true,
			meaning: "false: trees never time out"},
		{name: TopologyMaxSpoutPending, takes: atLeast(1), unset: "no limit; 4,000 if windows or joins use the spout's event time, or its rows travel in blocks; 16,000 if such blocks go to a function or a step in a process; otherwise 262,144 with checkpoints", passed: true,
			meaning: "number of pending trees at which a spout task is not asked for more tuples"},
		{name: TopologyAckerExecutors, takes: atLeast(0), passed: true,
			meaning: "0: tuples are not tracked; any other number has no effect"},
		{name: TopologyReceiveBuffer, takes: atLeast(1), defaultValue: 32768, passed: true,
			meaning: "number of tuples in a task's queue at which [backpressure](docs/concepts/backpressure.md) blocks senders"},
		{name: ReceiveBufferBytes, takes: atLeast(1), defaultValue: 16 << 20, passed: true,
			meaning: "bytes of values in a task's queue at which backpressure blocks senders"},
		{name: Concurrency, takes: atLeast(1), unset: "that of the bolt",
			meaning: "number of tuples that a task of a bolt handles [concurrently](docs/guides/async.md); only in the configuration of a bolt"},
		{name: ConcurrencyOrdered, takes: boolean, defaultValue: false,
			meaning: "true: the concurrent steps of a flow emit their results in the order of arrival; the step `concurrency` sets it"},
		{name: CallSignature, takes: texts, unset: "none",
			meaning: "the call and the columns that a function of SQL gets, for its dead letters; its query sets it"},
		{name: CallSteps, takes: name, unset: "none",
			meaning: "the steps of a flow over a table that a function of SQL runs; gstorm sets it"},
		{name: CallCode, takes: texts, unset: "none",
			meaning: "digests of the code that a function runs over a table, by which an edit is noticed; gstorm sets it"},
		{name: OrderKey, takes: texts, unset: "none",
			meaning: "columns by which a function of SQL or a step keeps its results in order; gstorm sets it"},
		{name: StreamKind, takes: name, unset: "events",
			meaning: "`table` if the component's rows replace earlier ones; gstorm sets it"},
		{name: StreamKey, takes: texts, unset: "unknown",
			meaning: "fields that identify a row of that table; gstorm sets it"},
		{name: Vectorized, takes: boolean, defaultValue: false,
			meaning: "true: a [function of SQL](docs/guides/sql.md#functions-in-python-ruby-javascript-and-go) gets whole columns; `CREATE FUNCTION` sets it"},
		{name: TopologyTickFreq, takes: secondsAboveZero, unset: "none", passed: true,
			meaning: "interval at which each task of a bolt gets a tick"},
		{name: TopologySpoutWaitMillis, takes: atLeast(0), defaultValue: 1, passed: true,
			meaning: "first wait after a call in which a spout emitted nothing; it grows to 50 ms"},
		{name: RetryMax, takes: atLeast(0), defaultValue: 0,
			meaning: "consecutive failures after which a message becomes a [dead letter](docs/guides/dead-letters.md); 0: never"},
		{name: ErrorRules, takes: errorRules, unset: "none",
			meaning: "what [an error of a class](docs/guides/errors.md) means; `retry_on` and `dead_letter_on` set it"},
		{name: ErrorNames, takes: texts, unset: "none",
			meaning: "classes of errors that a function's file must know; `CREATE FUNCTION` sets it"},
		{name: RetryPause, takes: amount, defaultValue: 0.1,
			meaning: "backoff in seconds before a spout is notified of a message's second consecutive failure; it doubles with each failure, up to 10; 0: none"},
		{name: RetryDeadLetters, takes: atLeast(1), defaultValue: 10_000,
			meaning: "dead letters that a topology keeps on one machine"},
		{name: TraceRate, takes: between(0, MaxTraceRate), defaultValue: 1,
			meaning: "[traces](docs/operate/traces.md) per second and spout task"},
	}},
	{title: "Event time", about: "Windows, joins, patterns and timers use [event time](docs/concepts/watermarks.md).", keys: []configKey{
		{name: TimeField, takes: name, unset: "none",
			meaning: "field with the event time of a spout's tuples: a Unix time, or a string such as `2026-01-31T12:00:00Z`. `meta.at` is a nested field, `date, time` are two. Without it, a tuple has the time of its emission"},
		{name: TimeFormat, takes: name, unset: "[recognized](docs/reference/timestamps.md)",
			meaning: "format of that field: directives of strptime, such as `%d.%m.%Y %H:%M`, or the unit of a number, such as `milliseconds`"},
		{name: TimeZone, takes: name, unset: "UTC",
			meaning: "time zone of event times without an offset, such as `Europe/Berlin`"},
		{name: TimeStatic, takes: boolean, defaultValue: false,
			meaning: "true: the spout is a [lookup table](docs/guides/joins.md#temporal-joins-with-a-table) whose rows are valid from the beginning. Joins wait until it has finished, or is idle"},
		{name: TimeOptional, takes: boolean, defaultValue: false,
			meaning: "true: a tuple whose event time is null, such as a delete, is no error. It has the earliest time, and does not move the watermark"},
		{name: TimeLag, takes: amount, defaultValue: 0,
			meaning: "seconds by which a spout's tuples may be out of order; its watermark is this far behind its latest event time"},
		{name: TimeLateness, takes: amount, defaultValue: 604_800,
			meaning: "seconds of [allowed lateness](docs/concepts/late-rows.md), for windows whose results go to a table; 0: none"},
		{name: TimeLatenessWindows, takes: atLeast(1), defaultValue: 1_000_000,
			meaning: "closed windows, one for each key, that a task keeps for late rows"},
		{name: TimeRevises, takes: name, unset: "never",
			meaning: "when a bolt emits the result of a window again; gstorm sets it"},
		{name: NetChanges, takes: boolean, unset: "by the consumers",
			meaning: "a query emits only the [net changes](docs/guides/sql.md#net-changes) of its aggregates"},
		{name: TimeIdle, takes: secondsAboveZero, defaultValue: 30,
			meaning: "seconds without a tuple after which a spout task is idle and no longer holds the watermark back"},
		{name: TimeAhead, takes: amount, defaultValue: 600,
			meaning: "how many seconds a spout's tuples may be ahead of those of the slowest spout, see [watermark alignment](docs/concepts/watermarks.md#watermark-alignment); 0: no limit"},
		{name: Windows, takes: options, unset: "none",
			meaning: "gives a bolt all tuples of a window at once: the options of the built-in `window`, such as `{length: 60}`. The tuples are in the field `tuples`"},
		{name: ToldTime, takes: boolean, defaultValue: false,
			meaning: "true: the bolt, in Go, is notified of the watermark. Built-in windows set it"},
		{name: Lookups, takes: texts, unset: "none",
			meaning: "which inputs of the built-in `sql` are [lookup tables](docs/guides/joins.md#lookup-tables); the bolt sets it"},
	}},
	{title: "Functions", about: "[Functions](docs/guides/functions.md) answer calls from outside.", keys: []configKey{
		{name: FunctionName, takes: name, unset: "none",
			meaning: "name of the function whose calls a spout, in Go, takes. The built-in `drpc` sets it"},
		{name: ToldCalls, takes: boolean, defaultValue: false,
			meaning: "true: the bolt, in Go, is notified when all tuples of a call have arrived. Built-in windows by call set it"},
	}},
	{title: "State", about: "[State](docs/concepts/state.md) survives a crash of its component's process.", keys: []configKey{
		{name: States, takes: options, unset: "none",
			meaning: "declares the states of a bolt, such as `{items: {}, seen: {ttl: 7200}}`; the libraries set it. `ttl`: seconds after its last write at which a value expires. `collection`: list, map or set, for a state that is stored entry by entry. `version`, `migrate`: its version, and the versions from which it has a [migration](docs/concepts/state.md#migrations)"},
		{name: Timers, takes: boolean, defaultValue: false,
			meaning: "true: the bolt uses [timers](docs/concepts/timers.md); the libraries set it"},
		{name: TimerNames, takes: texts, unset: "all",
			meaning: "the timers for which the bolt has callbacks; the library for Ruby sets it"},
		{name: Positions, takes: boolean, defaultValue: false,
			meaning: "true: the spout has [offsets](docs/concepts/offsets.md), from which it resumes after a restart; the libraries set it"},
		{name: Writes, takes: boolean, defaultValue: false,
			meaning: "true: the bolt is a [transactional sink](docs/concepts/transactional-sinks.md), which receives its tuples in numbered batches; the libraries set it"},
		{name: WriterRecord, takes: boolean, defaultValue: false,
			meaning: "true: the transactional sink reads [its target's record](docs/concepts/transactional-sinks.md#the-targets-record), which is compared with the checkpoint; the libraries set it"},
		{name: Guarantee, takes: oneOf(AtLeastOnce, AtMostOnce), unset: "none",
			meaning: "the strongest guarantee that a component allows, for `gstorm validate`; built-in connectors set it, and the libraries for bolts without anchors"},
		{name: StateOf, takes: name, unset: "none",
			meaning: "component whose state the bolt, in Go, reads. The built-in `state_query` sets it"},
		{name: StateNames, takes: options, unset: "those of the states",
			meaning: "names by which [views](docs/guides/views.md) show the states of a bolt, such as `{value: n}`; the libraries set it for flows"},
		{name: FieldTypes, takes: options, unset: "none",
			meaning: "the [types](docs/concepts/types.md) of a component's streams, for its library; gstorm sets it"},
		{name: StateEdits, takes: texts, unset: "none", topologyOnly: true,
			meaning: "what happens once to [stored state](docs/operate/changing-a-topology.md), such as `[\"rename cart=basket\", \"reset totals\"]`. `--rename-state`, `--reset-state`, `--drop-state` and `--rebuild` set it"},
		{name: RebuildSince, takes: name, unset: "all rows", topologyOnly: true,
			meaning: "the date or time from which a [rebuild](docs/operate/rebuild.md#a-range) writes and deletes rows. `--since` sets it"},
		{name: RebuildID, takes: anyValue, unset: "none", topologyOnly: true,
			meaning: "given by `--set`, it has `gstorm run` apply `--rebuild` once for each value, also to the same code"},
		{name: RebuildAccept, takes: texts, unset: "none", topologyOnly: true,
			meaning: "the [reasons](docs/operate/rebuild.md#consent) that a rebuild is not refused for. `--accept` sets it"},
		{name: StateCache, takes: atLeast(1), defaultValue: 100_000,
			meaning: "number of keys whose state a bolt's process caches"},
		{name: StateCacheSize, takes: atLeast(1), defaultValue: 256,
			meaning: "about how many megabytes of values, as JSON, a bolt's process caches; keys in constant use can exceed it"},
		{name: StateMemory, takes: amount, unset: "half of the container's or machine's memory", topologyOnly: true,
			meaning: "memory budget of each worker's state in MB; cold values beyond it [spill to disk](docs/concepts/state.md#state-larger-than-memory). 0: nothing spills"},
		{name: StateSpillDir, takes: name, unset: "the directory of `--state` or of the worker; otherwise the one for temporary files", topologyOnly: true,
			meaning: "existing directory on the local disk to which state spills"},
		{name: CommitEvery, takes: secondsAboveZero, defaultValue: 1, topologyOnly: true,
			meaning: "seconds between two [checkpoints](docs/concepts/checkpoints.md) of a run with `--state`, and in a cluster. If it is set, a cluster also checkpoints topologies in which no bolt declares state. `gstorm submit` sets it if a built-in bolt holds data, and for autoscaling"},
	}},
	{title: "Sources", keys: []configKey{
		{name: AcceptLoss, takes: boolean, defaultValue: false, passed: true,
			meaning: "true: if a source has deleted data after the stored offset, its spout skips the gap, and the log reports the loss. `--accept-loss` sets it. Without it, that is an error"},
		{name: Unbounded, takes: boolean, unset: "true with a `server_sent_events` spout", topologyOnly: true,
			meaning: "true: the topology is meant to run until it is stopped, so it raises [an alert](docs/operate/alerts.md#topologies-that-end) if its spouts finish"},
		{name: Resnapshot, takes: texts, unset: "none", topologyOnly: true,
			meaning: "tables of which [change capture](docs/guides/change-data-capture.md) takes a new snapshot, by their names in the spout's option `tables`. `--resnapshot` sets it"},
		{name: ResnapshotID, takes: name, unset: "the names of the tables", topologyOnly: true,
			meaning: "these snapshots are taken once for each value. `--resnapshot` sets a new one for each run or submission"},
		{name: SlotTakeover, takes: texts, unset: "none", topologyOnly: true,
			meaning: "replication slots that the topology [takes from their owner](docs/guides/cdc-postgresql.md#the-owner-of-a-slot), each as `SLOT@POSITION`. The error about the owner has the value"},
		{name: Spouts, takes: options, unset: "none", topologyOnly: true,
			meaning: "replaces spouts with built-in ones, see `gstorm run --spout`: `{tweets: {builtin: json_lines, options: {path: archive.json}}}`"},
		{name: First, takes: options, unset: "none", topologyOnly: true,
			meaning: "has spouts read an archive before their own source, see [backfill](docs/guides/backfill.md): an object as for `gstorm.spouts`"},
		{name: FirstWrites, takes: boolean, defaultValue: false, topologyOnly: true,
			meaning: "true: transactional sinks also write what derives from these archives, and from the history of a [rebuild](docs/operate/rebuild.md)"},
	}},
	{title: "Processes", keys: []configKey{
		{name: StartTimeout, takes: seconds, defaultValue: 120, passed: true,
			meaning: "time for a process to answer the handshake; 0: no limit"},
		{name: TopologySubprocessTimeout, takes: seconds, unset: "`" + SupervisorWorkerTimeout + "`",
			meaning: "silence after which a process counts as hung and is replaced; 0: never"},
		{name: SupervisorWorkerTimeout, takes: seconds, defaultValue: 30, passed: true,
			meaning: "silence after which a process is replaced, if `" + TopologySubprocessTimeout + "` is not set"},
		{name: Restart, takes: oneOf("always", "never"), defaultValue: "always",
			meaning: "`never`: the first crash of a process ends the topology"},
		{name: RestartAfter, takes: workOrAge, unset: "never",
			meaning: "replaces a process after this number of tuples (`100000`) or at this age (`30m`), against leaks. No tuple fails. A spout must restore its offset in the new process"},
		{name: OutputTimeout, takes: seconds, unset: "only with a sign of a mistake",
			meaning: "time for which a bolt may get tuples without a result before the [alert](docs/operate/alerts.md#no-output) `no-output`; 0: never"},
		{name: RestartMax, takes: atLeast(0), defaultValue: 5, passed: true,
			meaning: "consecutive crashes without progress that fail the topology; 0: no limit"},
		{name: TopologyEnvironment, takes: variables, passed: true,
			meaning: "environment variables for the processes; for passwords see [secrets](docs/operate/secrets.md)"},
		{name: PluginEnv, takes: texts,
			meaning: "variables of gstorm's environment that components in Go get besides `PATH`, `HOME` and similar; `\"*\"`: all"},
		{name: RubyYJIT, takes: oneOf("auto", "always", "never"), defaultValue: "auto",
			meaning: "Ruby's compiler YJIT; `auto`: from Ruby 3.3 on"},
		{name: Preload, takes: boolean, defaultValue: true,
			meaning: "forks tasks from a process that has booted Rails or called Python's `@preload` functions; `false`: each task does that itself"},
		{name: TopologyErrorInterval, takes: seconds, defaultValue: 10, passed: true,
			meaning: "interval in which the errors of a component are counted for `" + TopologyMaxErrorPerInterval + "`"},
		{name: TopologyMaxErrorPerInterval, takes: atLeast(0), defaultValue: 5, passed: true,
			meaning: "how many errors of a component are logged per interval"},
		{name: TopologyDebug, takes: boolean, defaultValue: false, passed: true,
			meaning: "logs each message that fails, with the cause"},
	}},
	{title: "Components with Storm's own protocol", about: "These keys are for components that do not use gstorm's libraries. " +
		"[protocol.md](spec/protocol.md) has the reasons.", keys: []configKey{
		{name: Acks, takes: boolean, defaultValue: true,
			meaning: "false: the bolt never acks, so gstorm acks each tuple once the bolt has handled it"},
		{name: Activate, takes: oneOf("auto", "always", "never"), defaultValue: "auto",
			meaning: "whether a spout gets `activate` and `deactivate`; `auto`: until it leaves one unanswered"},
		{name: ActivateTimeout, takes: secondsAboveZero, defaultValue: 5,
			meaning: "time for a spout to answer `activate`, `deactivate`, `ack` and `fail`"},
		{name: CommandsAhead, takes: oneOf("auto", "always", "never"), defaultValue: "auto",
			meaning: "whether a spout gets several commands at once; `auto`: with Storm's storm.py and storm.rb"},
		{name: TaskIDsAhead, takes: oneOf("auto", "always", "never"), defaultValue: "auto",
			meaning: "whether a component gets task ids before it emits; `auto`: with Storm's storm.py and storm.rb"},
		{name: TaskIDsUsed, takes: boolean, defaultValue: true,
			meaning: "false: the component ignores task ids"},
		{name: Serializer, takes: oneOf(JSONSerializer, MessagePackSerializer), unset: "`" + TopologySerializer + "`",
			meaning: "encoding of messages; `msgpack`: as pystorm and streamparse use it with `-s msgpack`"},
		{name: TopologySerializer, takes: serializerClass, defaultValue: "org.apache.storm.multilang.JsonSerializer", passed: true,
			meaning: "encoding of messages by the name of a Java class, as in Storm"},
	}},
	{title: "Tasks and placement", keys: []configKey{
		{name: TopologyName, topologyOnly: true, takes: anyValue, unset: "from the file",
			meaning: "name of the topology, for components to read. Setting it has no effect"},
		{name: TopologyTasks, takes: between(1, MaxTasks), unset: "its parallelism", passed: true,
			meaning: "number of tasks of a component"},
		{name: TopologyMaxTaskParallelism, takes: atLeast(1), unset: "no limit", passed: true,
			meaning: "upper limit for the number of tasks of each component"},
		{name: TopologyWorkers, topologyOnly: true, takes: atLeast(1), defaultValue: 1, passed: true,
			meaning: "worker processes"},
		{name: WorkersPerNode, topologyOnly: true, takes: anyInteger, defaultValue: 0,
			meaning: "workers of the topology per node; 0: any number"},
		{name: TopologyPriority, topologyOnly: true, takes: anyInteger, defaultValue: 29, passed: true,
			meaning: "of two topologies the one with the lower number is more important"},
		{name: TopologyTaskCPU, takes: amount, defaultValue: 0,
			meaning: "CPU that a task needs, in percent of a core"},
		{name: TopologyTaskMemory, takes: amount, defaultValue: 128.0, passed: true,
			meaning: "memory that a task needs, in MB"},
		{name: TopologyTaskOffHeapMemory, takes: amount, defaultValue: 0,
			meaning: "more memory that a task needs, in MB: both are added"},
		{name: EnforceResources, takes: boolean, unset: "false; in a cluster the agent's `enforce-resources`",
			meaning: "true: the declared memory and CPU are [limits](docs/operate/troubleshooting.md#memory-and-cpu-limits), which cgroups enforce"},
		{name: Needs, takes: texts,
			meaning: "tags that a node must have"},
	}},
	{title: "Autoscaling", about: "[Autoscaling](docs/operate/autoscaling.md) is off unless a maximum is set.", keys: []configKey{
		{name: AutoscaleMax, takes: between(1, MaxTasks), unset: "no autoscaling",
			meaning: "largest number of tasks of a component. For the topology: of each bolt with your own code, each query in SQL, and each Kafka spout"},
		{name: AutoscaleMin, takes: between(1, MaxTasks), defaultValue: 1,
			meaning: "smallest number of tasks of a component that is scaled"},
		{name: AutoscaleGrow, topologyOnly: true, takes: secondsAboveZero, defaultValue: 60,
			meaning: "time within which an overloaded component gets more tasks; the load is measured four times in it"},
		{name: AutoscaleShrink, topologyOnly: true, takes: secondsAboveZero, defaultValue: 600,
			meaning: "time for which a component must have had too many tasks before it gets fewer"},
		{name: AutoscaleCatchUp, topologyOnly: true, takes: secondsAboveZero, defaultValue: 300,
			meaning: "time in which a backlog should be processed; a shorter one adds more tasks"},
	}},
}

// configKeys are the keys of all sections by name.
var configKeys = func() map[string]*configKey {
	all := map[string]*configKey{}
	for _, s := range keySections {
		for i := range s.keys {
			all[s.keys[i].name] = &s.keys[i]
		}
	}
	return all
}()

// stormDefaults are the defaults of Storm's keys that gstorm does not read, but a component may.
var stormDefaults = Config{
	"topology.shellbolt.max.pending":              100,
	"topology.stats.sample.rate":                  1.0,
	"topology.transfer.buffer.size":               1000,
	"topology.transfer.batch.size":                1,
	"topology.producer.batch.size":                1,
	"topology.batch.flush.interval.millis":        1,
	"topology.backpressure.check.millis":          50,
	"topology.executor.overflow.limit":            0,
	"topology.disable.loadaware.messaging":        false,
	"topology.eventlogger.executors":              0,
	"topology.builtin.metrics.bucket.size.secs":   60,
	"topology.state.checkpoint.interval.ms":       1000,
	"topology.trident.batch.emit.interval.millis": 500,
	"topology.tuple.compression.enable":           false,
	"topology.tuple.compression.threshold":        1460,
	"topology.bolts.tuple.timestamp.max.lag.ms":   0,
	"topology.bolts.watermark.event.interval.ms":  1000,
	"storm.cluster.mode":                          "local",
}

// DefaultConfig returns the defaults of the topology keys that components may read: Storm's (conf/defaults.yaml) and gstorm's. A
// nil value means that Storm knows the key and leaves it unset.
func DefaultConfig() Config {
	defaults := maps.Clone(stormDefaults)
	for name, k := range configKeys {
		if k.passed {
			defaults[name] = k.defaultValue
		}
	}
	return defaults
}

// WithDefaults returns a copy of c in which every key that gstorm reads and that is not set in c has its default. Keys without a
// default stay unset.
func (c Config) WithDefaults() Config {
	whole := c.Merge(nil)
	for name, k := range configKeys {
		if whole[name] == nil && k.defaultValue != nil {
			whole[name] = k.defaultValue
		}
	}
	return whole
}

// jvmOnly are keys, or prefixes ending in a dot, that only matter to a JVM.
var jvmOnly = []string{
	"topology.worker.childopts", "topology.worker.gc.childopts", "topology.worker.logwriter.childopts",
	"topology.classpath", "topology.classpath.beginning", "worker.childopts", "worker.heap.memory.mb",
	"topology.kryo.", "topology.fall.back.on.java.serialization", "topology.skip.missing.kryo.registrations",
	"topology.auto.task.hooks", "topology.metrics.consumer.register", "topology.metrics.reporters",
	"topology.event.logger.register", "topology.worker.max.heap.size.mb", "topology.optimize",
}

// JVMOnly reports whether a configuration key only matters to a JVM. Such keys are accepted and passed on, with one warning.
//
// Deprecated: only for gstorm's implementation.
func JVMOnly(key string) bool {
	return slices.ContainsFunc(jvmOnly, func(k string) bool {
		return key == k || strings.HasSuffix(k, ".") && strings.HasPrefix(key, k)
	})
}

// misspelledKey returns the warning for a key that gstorm does not know and that is probably misspelled, or "". No component has keys
// of its own that begin with "gstorm.". Any other unknown key may be a component's, unless one or two letters make it a known one.
func misspelledKey(key string) string {
	if _, storms := stormDefaults[key]; configKeys[key] != nil || storms || JVMOnly(key) {
		return ""
	}
	near := Nearest(key, slices.Sorted(maps.Keys(configKeys)))
	switch {
	case near != "" && (strings.HasPrefix(key, "gstorm.") || editDistance(key, near) <= 2):
		return "there is no setting " + key + ", did you mean " + near + "?"
	case strings.HasPrefix(key, "gstorm."):
		return "there is no setting " + key
	}
	return ""
}
