package redelivery

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/report"
	"github.com/gstorm/gstorm/internal/observe/stats"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/value/badrecord"
	"github.com/gstorm/gstorm/internal/value/packed"
)

const (
	// refusedPause is for how long no letters are made after the queue has refused one, because each attempt locks a file.
	refusedPause = time.Second
	// batchLetters and batchAge limit the letters that share one fsync.
	batchLetters, batchAge = 500, 100 * time.Millisecond
)

// BadInput makes dead letters of the records and tuples that a spout's task rejects, or of a bolt's late tuples. The caller reports and counts these, whether or not
// they can be stored. Only the goroutine that emits uses it. The methods of a nil BadInput do nothing.
//
// Bad input may fill only half of the queue. A bolt retries its failed tuples while the queue is full, so a bad file would otherwise stall the job.
type BadInput struct {
	// Batches lets letters wait for Flush. It is for a run without checkpoints, where no ack promises that the row is stored.
	Batches bool

	letters           *DeadLetters
	waiting           []*deadletters.Letter
	refused, loggedAt time.Time
	known             map[[2]string]bool // places and values; see SkipKnown
}

// NewBadInput returns nil if there is no place for dead letters. Otherwise the task replays its letters from now on, whatever Max is.
func NewBadInput(letters *DeadLetters) *BadInput {
	if letters.List == nil {
		return nil
	}
	letters.Rejects = true
	return &BadInput{letters: letters}
}

// SkipKnown is for a spout that may read a record again at each start, as in a lookup file or a header. No letter is made of a record that has one among the given letters.
func (b *BadInput) SkipKnown(letters []deadletters.Letter) {
	if b == nil {
		return
	}
	b.known = map[[2]string]bool{}
	for i := range letters {
		if l := &letters[i]; l.Component == b.letters.Component.ID {
			b.known[[2]string{l.Message, string(l.Values)}] = true
		}
	}
}

// Accepts reports whether letters are being made. Callers can save work otherwise.
func (b *BadInput) Accepts() bool { return b != nil && time.Since(b.refused) >= refusedPause }

// AddRecord makes a letter of a record. withOffset says that the caller is inside its gate, and that the next checkpoint has the offset after
// the record. Otherwise the letter is written at once, because the spout acks the record to its source.
func (b *BadInput) AddRecord(e *badrecord.Error, withOffset bool) {
	if !b.Accepts() {
		return
	}
	fields, values := e.Tuple()
	b.add(withOffset, b.letter(badrecord.Stream, fields, &gstorm.Tuple{Values: values}, e.Place, e.Err))
}

// AddTuple makes a letter of a routed tuple. direct is as in deadletters.Letter, and place may be "". The caller is inside its gate, and
// acks the message afterwards.
func (b *BadInput) AddTuple(t *gstorm.Tuple, direct int, place string, why error) {
	if !b.Accepts() {
		return
	}
	l := b.letter(t.Source.Stream, t.Source.Fields, t, place, why)
	switch {
	case l == nil:
	case len(l.Values) > badrecord.MostBytes && l.Stream == deadletters.LateStream:
		beginning := strings.ToValidUTF8(string(l.Values[:badrecord.MostBytes]), "")
		b.add(true, b.letter(l.Stream, gstorm.Fields{"beginning"}, &gstorm.Tuple{Values: gstorm.Values{beginning}}, place, why))
	case len(l.Values) > badrecord.MostBytes:
		b.AddRecord(&badrecord.Error{Record: badrecord.Record{Data: string(l.Values)}, Place: place, Err: why}, true)
	default:
		l.Direct = direct
		b.add(true, l)
	}
}

// letter returns nil for values that can't be encoded.
func (b *BadInput) letter(stream string, fields gstorm.Fields, t *gstorm.Tuple, place string, why error) *deadletters.Letter {
	r := b.letters
	cause := stats.FailureCause{Component: r.Component.ID, Task: r.ID, Reason: report.SummaryLine(r.Hide(why.Error()))}
	l, err := r.Letter(stream, fields, t, 0, cause)
	if err != nil {
		b.logLoss(err)
		return nil
	}
	if text, err := json.Marshal(r.Hide(place)); err == nil && place != "" {
		l.Message = string(text)
	}
	return l
}

func (b *BadInput) add(inGate bool, l *deadletters.Letter) {
	if l == nil || b.known[[2]string{l.Message, string(l.Values)}] {
		return
	}
	b.waiting = append(b.waiting, l)
	if !b.Batches || len(b.waiting) >= batchLetters {
		b.store(inGate)
	}
}

// Flush stores the letters that wait. While the task is busy, it does so only if they have waited for batchAge.
func (b *BadInput) Flush(busy bool) {
	if b == nil || len(b.waiting) == 0 {
		return
	}
	if !busy || time.Since(b.waiting[0].First) >= batchAge {
		b.store(true)
	}
}

func (b *BadInput) store(inGate bool) {
	r, put := b.letters, b.letters.storeNow
	if inGate {
		put = r.store
	}
	list := b.waiting
	b.waiting = nil
	stored, err := put((r.Capacity+1)/2, list...)
	if isFull(err) && r.Stream != nil {
		if !inGate {
			r.Gate.Enter()
			defer r.Gate.Leave()
		}
		r.EmitLost(list[stored:])
	} else if err != nil {
		b.refused = time.Now()
		b.logLoss(err)
	}
}

func (b *BadInput) logLoss(err error) {
	if time.Since(b.loggedAt) < problemInterval {
		return
	}
	b.loggedAt = time.Now()
	if isFull(err) {
		b.letters.Log.Error("further bad or late records are lost without a dead letter, because the queue is half full: replay or drop letters, or raise " + gstorm.RetryDeadLetters)
		return
	}
	b.letters.Log.Error("bad or late records are lost, because their dead letters can't be written", slog.Any("error", err))
}

// DecodeAgain returns the tuples of a letter of badrecord.Stream, at least one, or why it stays a letter. spout may be nil.
func DecodeAgain(ctx context.Context, spout badrecord.Decoder, l *deadletters.Letter) ([][]any, error) {
	values, err := packed.Values(l.Packed)
	if err != nil {
		return nil, err
	}
	record, err := badrecord.FromTuple(l.Fields, values)
	switch {
	case err != nil:
		return nil, err
	case record.Refusal != "":
		return nil, refusal(l, record.Refusal)
	case spout == nil:
		return nil, refusal(l, "this spout can't decode single records")
	}
	rows, err := spout.DecodeAgain(ctx, record)
	if err == nil && len(rows) == 0 {
		return nil, refusal(l, "the spout now finds no row in it")
	}
	return rows, err
}

// refusal returns the next cause of a letter that can't be replayed. It keeps the first one.
func refusal(l *deadletters.Letter, why string) error {
	const because = "; it can't be replayed, because "
	first, _, _ := strings.Cut(l.Cause.Reason, because)
	return fmt.Errorf("%s%s%s", first, because, why)
}
