package host

import (
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// settings are the values that the host needs of a component's configuration. They are read once.
type settings struct {
	maxPending     int           // topology.max.spout.pending; 0: no limit
	messageTimeout time.Duration // 0: none
	acking         bool          // false: topology.acker.executors is 0
	tick           time.Duration // 0: none
	tickSecs       int
	silence        time.Duration // <= 0: off
	startTimeout   time.Duration // < 0: none
	restart        bool          // false: the first death of a process fails the topology
	restartMax     int           // < 0: never give up
	restartTuples  int           // number of tuples after which a process is replaced; 0: never
	restartAge     time.Duration // age at which a process is replaced; 0: never
	retryMax       int           // failures in a row that make a dead letter; 0: there are none
	retryPause     time.Duration // before a spout is told of a second failure in a row; 0: none
	deadLetters    int           // capacity of the dead-letter list
	acks           bool          // false: the bolt never acks, so the host does
	activate       string        // gstorm.activate
	commandsAhead  string        // gstorm.commands.ahead
	idsAhead       string        // gstorm.task.ids.ahead
	idsUsed        bool          // gstorm.task.ids.used
	serializer     string        // gstorm.JSONSerializer or gstorm.MessagePackSerializer
	answerLimit    time.Duration // for commands other than next
	queueTuples    int
	queueBytes     int
	idleWait       time.Duration
	errorInterval  time.Duration
	maxErrors      int
	debug          bool
	traceRate      int // traced trees per second
	time           timeConfig
	environment    map[string]string
}

// readSettings reads a merged configuration. It returns only the first error, because Validate has already reported all mistakes
// of the user.
func readSettings(c gstorm.Config) (settings, error) {
	r := configReader{config: c.WithDefaults()}
	s := settings{
		maxPending:    r.int(gstorm.TopologyMaxSpoutPending),
		acking:        c[gstorm.TopologyAckerExecutors] == nil || r.int(gstorm.TopologyAckerExecutors) != 0,
		tick:          r.seconds(gstorm.TopologyTickFreq),
		startTimeout:  r.seconds(gstorm.StartTimeout),
		restart:       r.word(gstorm.Restart) != "never",
		restartMax:    r.int(gstorm.RestartMax),
		retryMax:      r.int(gstorm.RetryMax),
		retryPause:    r.seconds(gstorm.RetryPause),
		deadLetters:   r.int(gstorm.RetryDeadLetters),
		queueTuples:   r.int(gstorm.TopologyReceiveBuffer),
		queueBytes:    r.int(gstorm.ReceiveBufferBytes),
		idleWait:      time.Duration(r.int(gstorm.TopologySpoutWaitMillis)) * time.Millisecond,
		errorInterval: r.seconds(gstorm.TopologyErrorInterval),
		maxErrors:     r.int(gstorm.TopologyMaxErrorPerInterval),
		debug:         r.bool(gstorm.TopologyDebug),
		traceRate:     r.int(gstorm.TraceRate),
		acks:          r.bool(gstorm.Acks),
		activate:      r.word(gstorm.Activate),
		commandsAhead: r.word(gstorm.CommandsAhead),
		idsAhead:      r.word(gstorm.TaskIDsAhead),
		idsUsed:       r.bool(gstorm.TaskIDsUsed),
		answerLimit:   r.seconds(gstorm.ActivateTimeout),
		silence:       r.seconds(gstorm.SupervisorWorkerTimeout),
		time:          timeConfig{static: r.bool(gstorm.TimeStatic), lag: r.seconds(gstorm.TimeLag), idle: r.seconds(gstorm.TimeIdle), ahead: r.seconds(gstorm.TimeAhead)},
	}
	if c[gstorm.TopologySubprocessTimeout] != nil { // it comes first, as in Storm's ShellBolt
		s.silence = r.seconds(gstorm.TopologySubprocessTimeout)
	}
	if r.bool(gstorm.TopologyEnableTimeouts) {
		s.messageTimeout = r.seconds(gstorm.TopologyMessageTimeout)
	}
	s.tickSecs = max(1, int(s.tick.Round(time.Second)/time.Second))
	if s.restartMax == 0 {
		s.restartMax = -1
	}
	if s.startTimeout <= 0 {
		s.startTimeout = -1
	}
	if s.silence <= 0 {
		s.silence = -1
	}
	var err error
	if field := r.word(gstorm.TimeField); field != "" {
		if s.time.reader, err = eventtime.NewReader(field, r.word(gstorm.TimeFormat), r.word(gstorm.TimeZone)); err != nil {
			return s, err
		}
	}
	if s.environment, err = c.Environment(); err != nil {
		return s, err
	}
	if s.restartTuples, s.restartAge, err = c.RestartAfter(); err != nil {
		return s, err
	}
	if s.serializer, err = c.Serializer(); err != nil {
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
