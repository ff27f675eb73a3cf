package native

import (
	"errors"
	"fmt"
	"log/slog"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/redelivery"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/host/internal/sink"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/internal/model/sinkorder"
	"github.com/gstorm/gstorm/internal/model/timerange"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/badtuple"
)

// refuse keeps the tuples of a group that could not be written for a later one. Those that have failed as often as they may become dead letters
// (gstorm.retry.max). givenUp is how often something else than the sink has failed the group for the last time; 0: it has not.
func (b *writerBolt) refuse(g *sink.Group, refused gstorm.TupleErrors, givenUp int) error {
	var unwritten []sink.Unwritten
	var letters []*deadletters.Letter
	var places, indexes []int // of their tuples in unwritten, and in the group
	isNamed := false
	// Checkpoints do not store the failures, so a job that runs in short parts would never reach the limit.
	isLastChance := b.Letters.Max > 0 && b.Env.Checkpoints.IsEnding() && (b.Env.CatchUp || b.Env.Drain.State().AtEndOfInput())
	for i, t := range g.Tuples() {
		u := sink.Unwritten{Tuple: t, Failures: g.Failures(i) + 1}
		switch failures := max(givenUp, u.Failures); {
		case refused[i] == nil:
			continue
		case errors.Is(refused[i], sinkorder.ErrWaits):
			u.Failures--
		case b.isSuperseded(t):
			b.WarnOnce("superseded "+b.Component.ID, 0, "the target refuses rows from before the rebuild, which are dropped because the rebuild computes them again")
			u.Dead = true
		case badtuple.Is(refused[i]) && b.Letters.List == nil:
			b.Lose(1, report.LossReason(b.causeOf(refused[i])))
			u.Dead = true
		case badtuple.Is(refused[i]), redelivery.Exhausted(failures, b.Letters.Max, isLastChance):
			letter, invalid := b.letter(g, t, failures, refused[i])
			if invalid != nil {
				return invalid
			}
			letters, places, indexes = append(letters, letter), append(places, len(unwritten)), append(indexes, i)
		case u.Failures == 1 && !isNamed:
			isNamed = true
			b.nameRefused(t, refused[i])
		}
		unwritten = append(unwritten, u)
	}
	dead := map[int]*deadletters.Letter{}
	if len(letters) > 0 {
		stored := b.Letters.Put(letters, "the sink gets the tuple again instead")
		for i, letter := range letters[:stored] {
			b.Letters.CountRejected(letter.Cause.Reason)
			unwritten[places[i]].Dead, dead[indexes[i]] = true, letter
		}
	}
	b.outdateLetters(g, refused, dead)
	return b.outbox.Retry(unwritten)
}

// isSuperseded reports whether a rebuild computes the row of an unwritten tuple again. That rebuild waits until the sink has none left.
func (b *writerBolt) isSuperseded(t *gstorm.Tuple) bool {
	exit := b.Env.Plan.CorrectingExit(b.Component.ID)
	if exit == nil || !exit.Prunes || b.hasNewTuples.Load() {
		return false
	}
	return exit.Range == nil || timerange.OfRow(t, exit.Range.Field) >= exit.Range.From
}

// nameRefused logs the values of the first tuple that the target refuses. It has no dead letter yet, and a stored tuple has no position.
func (b *writerBolt) nameRefused(t *gstorm.Tuple, why error) {
	values, _ := t.Decode() // a damaged tuple has none
	reason := report.SummaryLine(strings.Join(strings.Fields(why.Error()), " "))
	b.WarnOnce("refused row "+b.Component.ID, 0, fmt.Sprintf("the target has refused the row (%s) = %.200q, which the sink retries: %s", t.Source.Fields, fmt.Sprint(values), reason))
}

// letter returns the dead letter of a tuple. Its stream is named with the component that has emitted the tuple.
func (b *writerBolt) letter(g *sink.Group, t *gstorm.Tuple, failures int, why error) (*deadletters.Letter, error) {
	letter, err := b.Letters.InputLetter(t, 0, b.causeOf(why))
	if err != nil {
		return nil, err
	}
	letter.Message, letter.Failures = strconv.Quote(g.Commit.String()), uint64(failures)
	if earlier, ok := b.replayed[string(letter.Values)]; ok {
		letter.ID, letter.Replays = earlier.Letter, earlier.Replays+1
		delete(b.replayed, string(letter.Values))
	}
	if key, _ := b.rowOf(t); key == "" && sinkorder.KindOf(b.bolt) != sinkorder.Appends {
		b.WarnOnce("sink letters "+b.Component.ID, 0, "this sink keeps the latest row of each key: if the key of a dead letter gets a newer row, drop the letter instead of replaying it")
	}
	return letter, nil
}

// replayUnlessEnding is replay for a running task. When the run ends, no checkpoint may follow, so the request stays for the next run.
// The gate keeps the last checkpoints from passing between that check and the outbox, which would leave the tuple unwritten.
func (b *writerBolt) replayUnlessEnding() {
	if !b.Letters.Waiting() {
		return
	}
	b.Gate.Enter()
	defer b.Gate.Leave()
	if !b.Env.Checkpoints.IsEnding() {
		b.replay()
	}
}

// replay puts the dead letters that are to be replayed into the next group.
func (b *writerBolt) replay() {
	if len(b.keyedLetters) > 0 && b.Letters.HasNext() {
		b.outbox.EachUnwritten(func(t *gstorm.Tuple) { b.noteRow(t, nil) })
	}
	for b.Letters.Waiting() {
		l, ok := b.Letters.Next()
		if !ok {
			return
		}
		if b.Env.Journal.IsOutdated(l.ID) {
			b.Log.Info("a dead letter is removed without being written, because its key has a newer row", slog.String("letter", l.ID))
			b.Letters.Acked(l.ID)
			b.Env.Checkpoints.Request()
			continue
		}
		t, err := b.tupleOf(&l)
		if err == nil {
			err = b.outbox.Keep(t, 0, l.ID)
		}
		if err != nil {
			b.Failed(err, "dead letter "+l.ID+": ")
			continue
		}
		if b.replayed == nil || len(b.replayed) >= b.Letters.Capacity {
			b.replayed = map[string]*tree.Kept{}
		}
		b.replayed[string(l.Values)] = redelivery.MessageOf(&l).Kept
		b.Log.Info("a dead letter is written again, with the values that it had: edits before the sink do not apply to it", slog.String("letter", l.ID))
		if key, _ := b.rowOf(t); b.keyedLetters[key].id == l.ID && !l.MaybeHandled {
			delete(b.keyedLetters, key)
		} else {
			b.warnOfReplay(l.ID)
		}
	}
}

// tupleOf returns the tuple of a dead letter.
func (b *writerBolt) tupleOf(l *deadletters.Letter) (*gstorm.Tuple, error) {
	t := &gstorm.Tuple{Source: &gstorm.Source{Stream: l.Stream, Task: l.Task, Fields: l.Fields}, JSON: l.Values}
	for _, in := range b.Component.Inputs {
		if deadletters.InputStream(in.From, in.StreamID()) == l.Stream {
			t.Source.Component, t.Source.Stream = in.From, in.StreamID()
		}
	}
	if l.Packed != nil {
		t.JSON, t.Packed = nil, l.Packed
	}
	var err error
	if converter := b.Component.Converter(t.Source); converter != nil {
		err = converter.Tuple(t)
	}
	return t, err
}
