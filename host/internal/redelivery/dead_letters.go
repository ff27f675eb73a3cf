package redelivery

import (
	"cmp"
	"errors"
	"log/slog"
	"slices"
	"strconv"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/sql/callrow"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// problemInterval is the minimum time between log messages about dead letters that cannot be stored.
const problemInterval = time.Minute

// DeadLetters stores the dead letters of one task, and hands it those that are to be replayed. Unless they say otherwise, its methods are
// called by the task.
type DeadLetters struct {
	*report.Reporter
	DeadLetterOptions
	lastLogged time.Time // last log message about letters that cannot be stored
	replays    replays
}

// DeadLetterOptions configure the dead letters of a task.
type DeadLetterOptions struct {
	List     deadletters.Queue // nil: there is no place for dead letters
	Capacity int               // of the list
	Max      int               // consecutive failures that make a dead letter; 0: no number does
	Rejects  bool              // the task makes dead letters of bad tuples, whatever that number is
	// Home returns the task that replays a letter of the component.
	Home func(*deadletters.Letter) int
	// Wake tells the task that letters are waiting to be replayed.
	Wake func()
	// Checkpoint asks for a checkpoint; nil: the run takes none.
	Checkpoint func()
	// Overwrites is the ID of a sink in which a replay can replace a newer row; "": there is none.
	Overwrites string
	// Stream gets each new letter, and those of the rows that are lost because the list is full; nil: the topology reads none.
	Stream *Stream
	// Gate is the task's checkpoint.Gate.
	Gate interface {
		Enter()
		Leave()
	}
}

// NewDeadLetters returns the dead letters of a task.
func NewDeadLetters(task *report.Reporter, o DeadLetterOptions) *DeadLetters {
	if o.Max > 0 && o.List == nil {
		task.Log.Warn(gstorm.RetryMax + " has no effect: there is no place for dead letters here")
		o.Max = 0
	}
	return &DeadLetters{Reporter: task, DeadLetterOptions: o}
}

// Replaying reports whether the task can have dead letters.
func (r *DeadLetters) Replaying() bool { return r != nil && (r.Max > 0 || r.Rejects) }

// Letter returns the dead letter of a tuple that has just failed for the first time. at is its event time; 0: it has none. The error
// is about values that can't be encoded.
func (r *DeadLetters) Letter(stream string, fields gstorm.Fields, t *gstorm.Tuple, at int64, cause stats.FailureCause) (_ *deadletters.Letter, err error) {
	kept := tree.Kept{JSON: t.JSON, Packed: t.Packed}
	if kept.JSON == nil && kept.Packed == nil {
		if kept.Packed, err = tree.Pack(t.Values); err != nil {
			return nil, err
		}
	}
	text, err := kept.Text()
	var signature []string
	if r.Component.IsSQLFunction() {
		signature = SignatureOf(r.Component)
	}
	now, message := time.Now(), "null"
	if at != 0 {
		message = strconv.Quote(time.UnixMilli(at).UTC().Format(time.RFC3339Nano))
	}
	return &deadletters.Letter{
		Component: r.Component.ID, Task: r.ID, Stream: stream, Message: message, Time: at, Storage: deadletters.InList,
		Fields: fields, Values: text, Packed: kept.Packed, Failures: 1, First: now, Last: now, Cause: cause, Signature: signature,
	}, err
}

// InputLetter is letter for a tuple that the task has received.
func (r *DeadLetters) InputLetter(t *gstorm.Tuple, at int64, cause *acker.Cause) (*deadletters.Letter, error) {
	return r.Letter(deadletters.InputStream(t.Source.Component, t.Source.Stream), t.Source.Fields, t, at, report.CauseOf(acker.Failed, cause))
}

// Put stores letters, with checkpoints in the next one, and returns how many. otherwise says what happens to the others.
func (r *DeadLetters) Put(list []*deadletters.Letter, otherwise string) int {
	n, _ := r.put(r.store, list, otherwise)
	return n
}

// PutBad stores the letter of a tuple that would fail again. If the list is full, the tuple counts as lost, because retrying it would
// stall the others. PutBad returns false if the list can't be written.
func (r *DeadLetters) PutBad(l *deadletters.Letter) bool {
	list := []*deadletters.Letter{l}
	_, err := r.put(r.store, list, "bad tuples are lost while it is full, and otherwise retried")
	switch {
	case err == nil:
		r.CountRejected(l.Cause.Reason)
	case isFull(err):
		r.EmitLost(list)
		r.Lose(1, "can't handle them, and the dead-letter list is full")
	default:
		return false
	}
	return true
}

func isFull(err error) bool {
	_, is := errors.AsType[*deadletters.FullError](err)
	return is
}

type putFunc = func(most int, letters ...*deadletters.Letter) (int, error)

// store is deadletters.Queue.Put for the list and the stream. The caller is inside its gate.
func (r *DeadLetters) store(most int, list ...*deadletters.Letter) (int, error) {
	n, err := r.List.Put(most, list...)
	r.emit(list[:n])
	return n, err
}

// storeNow is store for tuples whose spout is acked without waiting for a checkpoint. The caller is outside its gate.
func (r *DeadLetters) storeNow(most int, list ...*deadletters.Letter) (int, error) {
	journal, ok := r.List.(*deadletters.Journal)
	if !ok {
		return r.store(most, list...)
	}
	if r.Stream != nil {
		r.Gate.Enter()
		defer r.Gate.Leave()
	}
	n, err := journal.PutNow(most, list...)
	r.emit(list[:n])
	return n, err
}

// EmitLost sends letters that the list has not taken to the stream, so that the job can keep the values of lost rows. The caller is
// inside its gate.
func (r *DeadLetters) EmitLost(list []*deadletters.Letter) {
	if r.Stream == nil || len(list) == 0 {
		return
	}
	r.WarnOnce("only streamed", 0, "the dead-letter list has no room, so further bad rows are only in their stream, and can't be replayed: replay or drop letters, or raise "+gstorm.RetryDeadLetters)
	for _, l := range list {
		l.ID = cmp.Or(l.ID, deadletters.UnlistedID())
	}
	r.emit(list)
}

// emit sends the new ones among some letters to the stream.
func (r *DeadLetters) emit(list []*deadletters.Letter) {
	if r.Stream == nil {
		return
	}
	fresh := slices.DeleteFunc(slices.Clone(list), func(l *deadletters.Letter) bool { return l.Replays > 0 || l.Known })
	if refusal := r.Stream.Emit(fresh); refusal != nil {
		r.ReportLost(0, "a dead letter can't be emitted: "+refusal.Error())
	}
}

func (r *DeadLetters) put(store putFunc, list []*deadletters.Letter, otherwise string) (int, error) {
	n, err := store(r.Capacity, list...)
	if err != nil {
		text := "a dead letter can't be written; " + otherwise
		if isFull(err) {
			text = "the dead-letter list is full; " + otherwise + "; gstorm dead-letters replays or drops letters"
		}
		r.LogProblem(text, slog.Any("error", err), slog.Int("letters", len(list)-n))
	}
	for _, l := range list[:n] {
		if l.Replays > 0 {
			r.replays.noteAgain(l.ID)
		}
	}
	r.logStored(list[:n])
	return n, err
}

// logStored logs new letters. Repeats of a cause are counted.
func (r *DeadLetters) logStored(list []*deadletters.Letter) {
	if len(list) == 0 {
		return
	}
	r.warnOfOverwrites()
	first := list[0]
	if n := r.Reports.Tally("letters "+first.Cause.ID(), len(list)); n > 0 {
		r.Log.Warn("failed tuples are now dead letters", slog.Int("letters", n), slog.String("first", first.ID),
			slog.String("message", first.Message), slog.Uint64("failures", first.Failures), slog.String("cause", first.Cause.Reason))
	}
	if callrow.IsChange(first.Values, first.Signature) {
		r.WarnOnce("stale row "+r.Component.ID, 0, "a row whose call is a dead letter keeps its previous version in all results, or is missing if it is new: "+
			"replay the letter, or change the row again")
	}
}

// LogProblem logs that letters cannot be stored, at most once per problemInterval.
func (r *DeadLetters) LogProblem(text string, attrs ...any) {
	if now := time.Now(); now.Sub(r.lastLogged) >= problemInterval {
		r.lastLogged = now
		r.Log.Error(text, attrs...)
	}
}

// InputOf returns the tuple of a dead letter that the task had received; nil: the letter is of no input of its component.
func (r *DeadLetters) InputOf(l *deadletters.Letter) *gstorm.Tuple {
	in := inputOf(r.Component, l)
	if in == nil {
		return nil
	}
	tuple := &gstorm.Tuple{Source: &gstorm.Source{Component: in.From, Stream: in.StreamID(), Task: l.Task, Fields: l.Fields}, JSON: l.Values}
	if l.Packed != nil {
		if values, err := packed.Values(l.Packed); err == nil {
			tuple.JSON, tuple.Values = nil, values
		}
	}
	return tuple
}

// CountRejected counts a bad tuple that is now a dead letter. It is missing from the results, so it counts as lost, unless the
// user has asked for dead letters.
func (r *DeadLetters) CountRejected(reason string) {
	if r.Max == 0 {
		r.Lose(1, "made a dead letter of each tuple that it can't handle, up to the limit of the queue: "+report.SummaryLine(reason))
	}
}
