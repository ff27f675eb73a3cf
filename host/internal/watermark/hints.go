package watermark

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/value/eventtime"
)

// This file has the messages about event time that is not declared, or not where it is declared.

// clockSample is in how many tuples a time is searched for.
const clockSample = 20

// clockWatch warns once if a window uses processing time although the spout's tuples have a time.
type clockWatch struct {
	window string // its ID
	left   int    // tuples
}

// newClockWatch returns nil unless a spout without event time feeds a window, join or pattern. Only its first task warns.
func newClockWatch(p *plan.Plan, spout *report.Reporter, r *eventtime.Reader) (w *clockWatch) {
	for _, stream := range spout.Component.Outputs {
		if r != nil && r.In(stream.Fields) {
			return nil
		}
	}
	if spout.Index > 0 {
		return nil
	}
	p.LeadsTo(spout.Component.ID, func(c *plan.Component) bool {
		if groupsByTime(c) {
			w = &clockWatch{window: c.ID, left: clockSample}
		}
		return w != nil
	})
	if w != nil && r != nil && !anySpoutHas(p, r) {
		spout.Log.Warn(fmt.Sprintf("bolt %q runs by the clock (processing time), because no spout has the field %q of %s: "+
			"a field that a later step adds can't be the event time, so have the spout parse it", w.window, spout.Component.Config[gstorm.TimeField], gstorm.TimeField))
		return nil
	}
	return w
}

// anySpoutHas reports whether a spout emits the field of a reader.
func anySpoutHas(p *plan.Plan, r *eventtime.Reader) bool {
	for i := range p.Components {
		for _, stream := range p.Components[i].Outputs {
			if p.Components[i].Kind == gstorm.SpoutKind && r.In(stream.Fields) {
				return true
			}
		}
	}
	return false
}

func groupsByTime(c *plan.Component) bool {
	impl := &c.Implementation
	return impl.Type == gstorm.BuiltinImplementation && slices.Contains([]string{"window", "join", "match"}, impl.Name) &&
		impl.Options["tuples"] == nil && impl.Options["call"] != true
}

// watchClock looks at a tuple that gets the time of the clock.
func (l *Spout) watchClock(t *gstorm.Tuple) {
	w := l.clockWatch
	w.left--
	if w.left == 0 {
		l.clockWatch = nil
	}
	copied := *t // decoding must not change what is sent
	values, err := copied.Decode()
	if err != nil || len(values) != len(t.Source.Fields) {
		return
	}
	if field := timeField(t.Source.Fields, values); field != "" {
		l.clockWatch = nil
		l.task.Log.Warn(fmt.Sprintf("bolt %q runs by the clock (processing time), but the field %q looks like a time: "+
			"to use it, declare it as the spout's event time (%s: %s)", w.window, field, gstorm.TimeField, field))
	}
}

// mistakenFuture is how far ahead of the clock no time zone explains an event time.
const mistakenFuture = 48 * time.Hour

// warnOfFuture names the first event time that is probably mistyped. Its row would wait in a window that does not close.
func (l *Spout) warnOfFuture(at, now int64) {
	if l.sawFuture || at-now < mistakenFuture.Milliseconds() {
		return
	}
	l.sawFuture = true
	l.task.Log.Warn("an event time is far ahead of the clock, so its row counts for that future day: if the time is mistyped, correct the row and rebuild",
		slog.Time("time", time.UnixMilli(at).UTC()))
}

// timeName matches the usual names of timestamps.
var timeName = regexp.MustCompile(`(?i:time|date|stamp|epoch|created|updated|(^|[^a-z])(at|ts|t|when)($|[^a-z]))|[a-z](At|Ts)$`)

// timeField returns the field, or the path in an object, that most likely has a time; "": there is none.
func timeField(fields []string, values []any) (found string) {
	look := func(path, name string, value any) {
		named := timeName.MatchString(name)
		if isTime(value, named) && (found == "" || named && !timeName.MatchString(found)) {
			found = path
		}
	}
	for i, value := range values {
		look(fields[i], fields[i], value)
		object, _ := value.(map[string]any)
		for _, key := range slices.Sorted(maps.Keys(object)) {
			look(fields[i]+"."+key, key, object[key])
		}
	}
	return found
}

// isTime reports whether a value is a time of this century. A number may be an ID or an amount, so it needs a fitting name.
func isTime(value any, named bool) bool {
	text, isText := value.(string)
	if !named && (!isText || json.Valid([]byte(text))) {
		return false
	}
	at, err := gstorm.ReadTime(value)
	year := time.UnixMilli(at).Year()
	return err == nil && year >= 2000 && year < 2100
}

// withNearestKey adds advice to the error of a tuple without an event time, if an object on the path to it lacks a key.
func withNearestKey(err error, r *eventtime.Reader, t *gstorm.Tuple) error {
	key, keys := r.Lacks(t.Source.Fields, t)
	near := gstorm.Nearest(key, keys)
	if i := slices.IndexFunc(keys, func(other string) bool { return strings.EqualFold(other, key) }); i >= 0 {
		near = keys[i]
	}
	if near == "" {
		return err
	}
	return fmt.Errorf("%w; there is no key %q, did you mean %q?", err, key, near)
}
