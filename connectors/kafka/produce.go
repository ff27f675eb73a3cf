package kafka

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/internal/sinkcore"
	"github.com/gstorm/gstorm/internal/value/badtuple"
)

// rejection is a record that was not written, because the broker has refused it or another one of its partition.
type rejection struct {
	tuple int
	err   error
}

// sender writes the records at some positions, and returns those that were rejected, in order.
type sender func(ctx context.Context, records []*kgo.Record, some []int) ([]rejection, error)

// isolate sends some records, and adds to failed those that are refused for themselves. A broker refuses whole batches.
// A refused record is not retried, because later ones of its key are written.
func isolate(ctx context.Context, send sender, records []*kgo.Record, some []int, failed gstorm.TupleErrors) error {
	return sinkcore.Isolate(some, failed, func(some []int) error {
		rejected, err := send(ctx, records, some)
		if err != nil || len(rejected) == 0 {
			return err
		}
		first := rejected[0]
		return &sinkcore.Refusal{Err: badtuple.Mark(refusal(records[first.tuple], first.err)), Unwritten: positions(rejected)}
	})
}

func positions(rejected []rejection) []int {
	some := make([]int, len(rejected))
	for i, r := range rejected {
		some[i] = r.tuple
	}
	return some
}

// refusal returns the error for a record that was refused for itself.
func refusal(r *kgo.Record, err error) error {
	switch {
	case errors.Is(err, kerr.MessageTooLarge), errors.Is(err, kerr.RecordListTooLarge):
		return fmt.Errorf("topic %q: a message of %d bytes is too large (max.message.bytes of the topic, or the option max_message_bytes): %w", r.Topic, size(r), err)
	case r.Key == nil:
		return fmt.Errorf("topic %q refuses a message without a key, as compacted topics do: set the option key to a field that is not null: %w", r.Topic, err)
	}
	return fmt.Errorf("topic %q refuses a message: %w", r.Topic, err)
}

// size returns the bytes of a record's key, value and headers.
func size(r *kgo.Record) int {
	n := len(r.Key) + len(r.Value)
	for _, h := range r.Headers {
		n += len(h.Key) + len(h.Value)
	}
	return n
}

// produce is the sender that writes records. With an error it still returns the rejected ones.
func (w *writer) produce(ctx context.Context, records []*kgo.Record, some []int) (rejected []rejection, err error) {
	var mu sync.Mutex // guards failures
	failures := map[*kgo.Record]error{}
	var answered sync.WaitGroup
	answered.Add(len(some))
	promise := func(r *kgo.Record, err error) {
		if err != nil {
			mu.Lock()
			failures[r] = err
			mu.Unlock()
		}
		answered.Done()
	}
	w.memory.sent = resized(w.memory.sent, len(some))
	sent := w.memory.sent
	for n, i := range some {
		sent[n] = *records[i]
		w.client.Produce(ctx, &sent[n], promise)
	}
	// Nothing is sent before all records are buffered. So those after a refused batch fail with it, and can't overtake its valid records.
	err = w.client.Flush(context.WithoutCancel(ctx)) // ctx ends the records
	answered.Wait()
	for n := range sent {
		switch result := failures[&sent[n]]; {
		case result == nil:
		case errors.Is(result, kerr.MessageTooLarge), errors.Is(result, kerr.RecordListTooLarge), errors.Is(result, kerr.InvalidRecord):
			rejected = append(rejected, rejection{some[n], result})
		case err != nil:
		case errors.Is(result, kgo.ErrRecordTimeout):
			err = fmt.Errorf("topic %q: the cluster did not answer within %s: %w", w.values.Text("topic"), w.values.Duration("timeout"), result)
		default:
			err = explain(fmt.Errorf("topic %q: %w", w.values.Text("topic"), result))
		}
	}
	return rejected, err
}
