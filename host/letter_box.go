package host

import (
	"errors"
	"log/slog"
	"strconv"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// problemInterval is the minimum time between log messages about dead letters that cannot be stored.
const problemInterval = time.Minute

// letterBox stores the dead letters of one task, and hands it those that are to be replayed. Unless they say otherwise, its methods are
// called by the task.
type letterBox struct {
	*reporter
	letterOptions
	lastLogged time.Time // last log message about letters that cannot be stored
	replays    replays
}

// letterOptions configure the dead letters of a task.
type letterOptions struct {
	list     *deadletters.List // nil: there is no place for dead letters
	capacity int               // of the list
	max      int               // consecutive failures that make a dead letter; 0: no number does
	rejects  bool              // the task makes dead letters of bad tuples, whatever that number is
	// home returns the task that replays a letter of the component.
	home func(*deadletters.Letter) int
	// wake tells the task that letters are waiting to be replayed.
	wake func()
}

// newLetterBox returns the dead letters of a task.
func newLetterBox(task *reporter, o letterOptions) *letterBox {
	if o.max > 0 && o.list == nil {
		task.log.Warn(gstorm.RetryMax + " has no effect: there is no place for dead letters here")
		o.max = 0
	}
	return &letterBox{reporter: task, letterOptions: o}
}

// replaying reports whether the task can have dead letters.
func (r *letterBox) replaying() bool { return r != nil && (r.max > 0 || r.rejects) }

// letter returns the dead letter of a tuple that has just failed for the first time. at is its event time; 0: it has none. The error
// is about values that can't be encoded.
func (r *letterBox) letter(stream string, fields gstorm.Fields, t *gstorm.Tuple, at int64, cause stats.FailureCause) (_ *deadletters.Letter, err error) {
	kept := keptTuple{json: t.JSON, packed: t.Packed}
	if kept.json == nil && kept.packed == nil {
		if kept.packed, err = pack(t.Values); err != nil {
			return nil, err
		}
	}
	text, err := kept.text()
	now, message := time.Now(), "null"
	if at != 0 {
		message = strconv.Quote(time.UnixMilli(at).UTC().Format(time.RFC3339Nano))
	}
	return &deadletters.Letter{
		Component: r.component.ID, Task: r.id, Stream: stream, Message: message, Time: at,
		Fields: fields, Values: text, Packed: kept.packed, Failures: 1, First: now, Last: now, Cause: cause,
	}, err
}

// inputLetter is letter for a tuple that the task has received.
func (r *letterBox) inputLetter(t *gstorm.Tuple, at int64, cause *acker.Cause) (*deadletters.Letter, error) {
	return r.letter(deadletters.InputStream(t.Source.Component, t.Source.Stream), t.Source.Fields, t, at, causeOf(acker.Failed, cause))
}

// put writes letters to the list and returns how many are on disk. otherwise says what happens to the others.
func (r *letterBox) put(list []*deadletters.Letter, otherwise string) int {
	n, err := r.list.Put(r.capacity, list...)
	if err != nil {
		text := "a dead letter can't be written; " + otherwise
		if errors.As(err, new(*deadletters.FullError)) {
			text = "the dead-letter list is full; " + otherwise + "; gstorm dead-letters replays or drops letters"
		}
		r.logProblem(text, slog.Any("error", err), slog.Int("letters", len(list)-n))
	}
	if n > 0 {
		first := list[0]
		r.log.Warn("failed tuples are now dead letters", slog.Int("letters", n), slog.String("first", first.ID),
			slog.String("message", first.Message), slog.Uint64("failures", first.Failures), slog.String("cause", first.Cause.Reason))
	}
	return n
}

// logProblem logs that letters cannot be stored, at most once per problemInterval.
func (r *letterBox) logProblem(text string, attrs ...any) {
	if now := time.Now(); now.Sub(r.lastLogged) >= problemInterval {
		r.lastLogged = now
		r.log.Error(text, attrs...)
	}
}

// inputOf returns the tuple of a dead letter that the task had received; nil: the letter is of no input of its component.
func (r *letterBox) inputOf(l *deadletters.Letter) *gstorm.Tuple {
	for _, in := range r.component.Inputs {
		if deadletters.InputStream(in.From, in.StreamID()) != l.Stream {
			continue
		}
		tuple := &gstorm.Tuple{Source: &gstorm.Source{Component: in.From, Stream: in.StreamID(), Task: l.Task, Fields: l.Fields}, JSON: l.Values}
		if l.Packed != nil {
			if values, err := packed.Values(l.Packed); err == nil {
				tuple.JSON, tuple.Values = nil, values
			}
		}
		return tuple
	}
	return nil
}

// countRejected counts a bad tuple that is now a dead letter. It is missing from the results, so it counts as lost, unless the
// user has asked for dead letters.
func (r *letterBox) countRejected(reason string) {
	if r.max == 0 {
		r.lose(1, "made a dead letter of each tuple that it can't handle: "+summaryLine(reason))
	}
}
