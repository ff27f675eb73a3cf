// Package settings reads what the host needs of a component's configuration.
package settings

import (
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/watermark"
	"github.com/gstorm/gstorm/internal/sys/pace"
	"github.com/gstorm/gstorm/internal/value/errorclass"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// Task has the settings of a task. They are read once.
type Task struct {
	MaxPending     int           // topology.max.spout.pending; 0: no limit
	MessageTimeout time.Duration // package task sets it; 0: none
	Acking         bool          // false: topology.acker.executors is 0
	Untracked      bool          // it is, and Acking is only set for the sake of state
	Tick           time.Duration // 0: none
	TickSecs       int
	Silence        time.Duration // <= 0: off
	StartTimeout   time.Duration // < 0: none
	Restart        bool          // false: the first death of a process fails the topology
	RestartMax     int           // < 0: never give up
	RestartTuples  int           // number of tuples after which a process is replaced; 0: never
	RestartAge     time.Duration // age at which a process is replaced; 0: never
	RetryMax       int           // failures in a row that make a dead letter; 0: there are none
	RetryPause     time.Duration // before a spout is told of a second failure in a row; 0: none
	DeadLetters    int           // capacity of the dead-letter list
	Acks           bool          // false: the bolt never acks, so the host does
	Activate       string        // gstorm.activate
	CommandsAhead  string        // gstorm.commands.ahead
	IDsAhead       string        // gstorm.task.ids.ahead
	IDsUsed        bool          // gstorm.task.ids.used
	Serializer     string        // gstorm.JSONSerializer or gstorm.MessagePackSerializer
	AnswerLimit    time.Duration // for commands other than next
	QueueTuples    int
	QueueBytes     int
	CacheBytes     int64 // gstorm.state.cache.mb
	IdleWait       time.Duration
	ErrorInterval  time.Duration
	MaxErrors      int
	Debug          bool
	TraceRate      int // traced trees per second
	Time           watermark.Config
	PauseAfter     gstorm.Config // pace.PauseAfter; nil: no spout pauses
	Environment    map[string]string

	Errors          errorclass.Policy // see plan.Plan.ErrorPolicy
	TimeoutDeclared bool              // the user has chosen MessageTimeout
	KeepLimit       time.Duration     // how long trees wait for a tuple that a bolt of Storm's API keeps, where tuples do not time out
}

// Read reads a merged configuration. It returns only the first error, because Validate has already reported all mistakes
// of the user.
func Read(c gstorm.Config) (Task, error) {
	r := configReader{config: c.WithDefaults()}
	s := Task{
		MaxPending:    r.int(gstorm.TopologyMaxSpoutPending),
		Acking:        c[gstorm.TopologyAckerExecutors] == nil || r.int(gstorm.TopologyAckerExecutors) != 0,
		Tick:          r.seconds(gstorm.TopologyTickFreq),
		StartTimeout:  r.seconds(gstorm.StartTimeout),
		Restart:       r.word(gstorm.Restart) != "never",
		RestartMax:    r.int(gstorm.RestartMax),
		RetryMax:      r.int(gstorm.RetryMax),
		RetryPause:    r.seconds(gstorm.RetryPause),
		DeadLetters:   r.int(gstorm.RetryDeadLetters),
		QueueTuples:   r.int(gstorm.TopologyReceiveBuffer),
		QueueBytes:    r.int(gstorm.ReceiveBufferBytes),
		CacheBytes:    int64(r.int(gstorm.StateCacheSize)) << 20,
		IdleWait:      time.Duration(r.int(gstorm.TopologySpoutWaitMillis)) * time.Millisecond,
		ErrorInterval: r.seconds(gstorm.TopologyErrorInterval),
		MaxErrors:     r.int(gstorm.TopologyMaxErrorPerInterval),
		Debug:         r.bool(gstorm.TopologyDebug),
		TraceRate:     r.int(gstorm.TraceRate),
		Acks:          r.bool(gstorm.Acks),
		Activate:      r.word(gstorm.Activate),
		CommandsAhead: r.word(gstorm.CommandsAhead),
		IDsAhead:      r.word(gstorm.TaskIDsAhead),
		IDsUsed:       r.bool(gstorm.TaskIDsUsed),
		AnswerLimit:   r.seconds(gstorm.ActivateTimeout),
		Silence:       r.seconds(gstorm.SupervisorWorkerTimeout),
		Time:          watermark.Config{Static: r.bool(gstorm.TimeStatic), Lag: r.seconds(gstorm.TimeLag), Idle: r.seconds(gstorm.TimeIdle), Ahead: r.seconds(gstorm.TimeAhead)},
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
	s.PauseAfter, _ = c[pace.PauseAfter].(map[string]any)
	var err error
	if field := r.word(gstorm.TimeField); field != "" {
		if s.Time.Reader, err = eventtime.NewReader(field, r.word(gstorm.TimeFormat), r.word(gstorm.TimeZone)); err != nil {
			return s, err
		}
		s.Time.Reader.Optional = r.bool(gstorm.TimeOptional)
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

// MessageTimeout returns the message timeout of a configuration that Validate has checked; 0: none.
func MessageTimeout(c gstorm.Config) time.Duration {
	r := configReader{config: c.WithDefaults()}
	if !r.bool(gstorm.TopologyEnableTimeouts) {
		return 0
	}
	return r.seconds(gstorm.TopologyMessageTimeout)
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
