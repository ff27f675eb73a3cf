package task

import (
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/watermark"
	"github.com/gstorm/gstorm/internal/sys/pace"
	"github.com/gstorm/gstorm/internal/value/errorclass"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// Settings are the values that the host needs of a component's configuration. They are read once.
type Settings struct {
	maxPending     int           // topology.max.spout.pending; 0: no limit
	MessageTimeout time.Duration // see Env.timeoutOf; 0: none
	acking         bool          // false: topology.acker.executors is 0
	Tick           time.Duration // 0: none
	TickSecs       int
	Silence        time.Duration // <= 0: off
	StartTimeout   time.Duration // < 0: none
	Restart        bool          // false: the first death of a process fails the topology
	RestartMax     int           // < 0: never give up
	RestartTuples  int           // number of tuples after which a process is replaced; 0: never
	RestartAge     time.Duration // age at which a process is replaced; 0: never
	retryMax       int           // failures in a row that make a dead letter; 0: there are none
	retryPause     time.Duration // before a spout is told of a second failure in a row; 0: none
	deadLetters    int           // capacity of the dead-letter list
	Acks           bool          // false: the bolt never acks, so the host does
	Activate       string        // gstorm.activate
	CommandsAhead  string        // gstorm.commands.ahead
	IDsAhead       string        // gstorm.task.ids.ahead
	IDsUsed        bool          // gstorm.task.ids.used
	Serializer     string        // gstorm.JSONSerializer or gstorm.MessagePackSerializer
	AnswerLimit    time.Duration // for commands other than next
	queueTuples    int
	QueueBytes     int
	CacheBytes     int64 // gstorm.state.cache.mb
	idleWait       time.Duration
	errorInterval  time.Duration
	maxErrors      int
	debug          bool
	traceRate      int // traced trees per second
	time           watermark.Config
	pauseAfter     gstorm.Config // pace.PauseAfter; nil: no spout pauses
	Environment    map[string]string

	Errors          errorclass.Policy // see plan.Plan.ErrorPolicy
	timeoutDeclared bool              // the user has chosen MessageTimeout
	KeepLimit       time.Duration     // how long trees wait for a tuple that a bolt of Storm's API keeps, where tuples do not time out
}

// readSettings reads a merged configuration. It returns only the first error, because Validate has already reported all mistakes
// of the user.
func readSettings(c gstorm.Config) (Settings, error) {
	r := configReader{config: c.WithDefaults()}
	s := Settings{
		maxPending:    r.int(gstorm.TopologyMaxSpoutPending),
		acking:        c[gstorm.TopologyAckerExecutors] == nil || r.int(gstorm.TopologyAckerExecutors) != 0,
		Tick:          r.seconds(gstorm.TopologyTickFreq),
		StartTimeout:  r.seconds(gstorm.StartTimeout),
		Restart:       r.word(gstorm.Restart) != "never",
		RestartMax:    r.int(gstorm.RestartMax),
		retryMax:      r.int(gstorm.RetryMax),
		retryPause:    r.seconds(gstorm.RetryPause),
		deadLetters:   r.int(gstorm.RetryDeadLetters),
		queueTuples:   r.int(gstorm.TopologyReceiveBuffer),
		QueueBytes:    r.int(gstorm.ReceiveBufferBytes),
		CacheBytes:    int64(r.int(gstorm.StateCacheSize)) << 20,
		idleWait:      time.Duration(r.int(gstorm.TopologySpoutWaitMillis)) * time.Millisecond,
		errorInterval: r.seconds(gstorm.TopologyErrorInterval),
		maxErrors:     r.int(gstorm.TopologyMaxErrorPerInterval),
		debug:         r.bool(gstorm.TopologyDebug),
		traceRate:     r.int(gstorm.TraceRate),
		Acks:          r.bool(gstorm.Acks),
		Activate:      r.word(gstorm.Activate),
		CommandsAhead: r.word(gstorm.CommandsAhead),
		IDsAhead:      r.word(gstorm.TaskIDsAhead),
		IDsUsed:       r.bool(gstorm.TaskIDsUsed),
		AnswerLimit:   r.seconds(gstorm.ActivateTimeout),
		Silence:       r.seconds(gstorm.SupervisorWorkerTimeout),
		time:          watermark.Config{Static: r.bool(gstorm.TimeStatic), Lag: r.seconds(gstorm.TimeLag), Idle: r.seconds(gstorm.TimeIdle), Ahead: r.seconds(gstorm.TimeAhead)},
	}
	if c[gstorm.TopologySubprocessTimeout] != nil { // it comes first, as in Storm's ShellBolt
		s.Silence = r.seconds(gstorm.TopologySubprocessTimeout)
	}
	s.TickSecs = max(1, int(s.Tick.Round(time.Second)/time.Second))
	if s.RestartMax == 0 {
		s.RestartMax = -1
	}
	if s.StartTimeout <= 0 {
		s.StartTimeout = -1
	}
	if s.Silence <= 0 {
		s.Silence = -1
	}
	s.pauseAfter, _ = c[pace.PauseAfter].(map[string]any)
	var err error
	if field := r.word(gstorm.TimeField); field != "" {
		if s.time.Reader, err = eventtime.NewReader(field, r.word(gstorm.TimeFormat), r.word(gstorm.TimeZone)); err != nil {
			return s, err
		}
		s.time.Reader.Optional = r.bool(gstorm.TimeOptional)
	}
	if s.Environment, err = c.Environment(); err != nil {
		return s, err
	}
	if s.RestartTuples, s.RestartAge, err = c.RestartAfter(); err != nil {
		return s, err
	}
	if s.Serializer, err = c.Serializer(); err != nil {
		return s, err
	}
	return s, r.err
}

// configReader reads keys of a configuration that has its defaults, and keeps the first error.
type configReader struct {
	config gstorm.Config
	err    error
}

func (r *configReader) int(key string) int {
	n, _, err := r.config.Int(key)
	r.note(err)
	return n
}

func (r *configReader) bool(key string) bool {
	b, _, err := r.config.Bool(key)
	r.note(err)
	return b
}

func (r *configReader) seconds(key string) time.Duration {
	d, _, err := r.config.Seconds(key)
	r.note(err)
	return d
}

// word returns a setting that is one of several words; Validate has checked it.
func (r *configReader) word(key string) string {
	word, _ := r.config[key].(string)
	return word
}

func (r *configReader) note(err error) {
	if r.err == nil {
		r.err = err
	}
}
