package storm

import (
	"maps"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/observe/loglevel"
	"github.com/gstorm/gstorm/monitor"
)

// levels maps Storm's levels, which are those of log4j, to the nearest ones of gstorm.
var levels = map[string]string{
	"ALL": "debug", "TRACE": "debug", "DEBUG": "debug", "INFO": "info", "WARN": "warn", "ERROR": "error", "FATAL": "error", "OFF": "error",
}

// root is the logger whose level all others have that have none of their own. Its name may also be empty.
const root = "ROOT"

// logger is the level of a logger in Storm's form. A logger is a component here.
type logger struct {
	Target  *string `json:"target_level"`
	Reset   *string `json:"reset_level"`
	Timeout int     `json:"timeout"`       // in seconds; 0: none
	Epoch   int64   `json:"timeout_epoch"` // in ms; 0: none
}

// logConfig answers with the levels that were set for components.
func (s *server) logConfig(q *request) (any, error) {
	t, err := q.cluster.Find(q.PathValue("id"))
	if err != nil {
		return nil, err
	}
	named := map[string]logger{}
	for _, l := range s.monitor.LogLevels(t).Levels {
		target, reset := strings.ToUpper(l.Level), "INFO"
		each := logger{Target: &target, Reset: &reset}
		if l.Until != nil {
			each.Epoch, each.Timeout = l.Until.UnixMilli(), max(int(l.Until.Sub(q.now).Seconds()+0.5), 1)
		}
		name := l.Component
		if name == "" {
			name = root
		}
		named[name] = each
	}
	return object{"namedLoggerLevels": named}, nil
}

// setLogConfig sets the levels of components.
func (s *server) setLogConfig(q *request) (any, error) {
	var said struct {
		Levels map[string]logger `json:"namedLoggerLevels"`
	}
	if err := q.body(&said); err != nil {
		return nil, err
	}
	var changes []loglevel.Change
	for _, name := range slices.Sorted(maps.Keys(said.Levels)) {
		l := said.Levels[name]
		c := loglevel.Change{Component: name, Seconds: float64(l.Timeout)}
		if name == root {
			c.Component = ""
		}
		if l.Target != nil && *l.Target != "" {
			level, known := levels[strings.ToUpper(*l.Target)]
			if !known {
				return nil, monitor.Errorf(monitor.Invalid, "the level of logger %q is %q: %v are expected", name, *l.Target, slices.Sorted(maps.Keys(levels)))
			}
			c.Level = level
		}
		changes = append(changes, c)
	}
	t, err := q.cluster.Find(q.PathValue("id"))
	if err == nil && len(changes) > 0 {
		t, err = s.monitor.FindFor(t.ID, monitor.LogLevel)
	}
	for _, c := range changes {
		if err == nil {
			err = s.monitor.SetLogLevel(q.Context(), t, c)
		}
	}
	if err != nil {
		return nil, err
	}
	return s.logConfig(q)
}
