package local_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/local"
)

var errOutage, errEven = errors.New("outage"), errors.New("even")

// odds fails for even numbers, and three times for the number 1.
type odds struct{ outages int }

func (o *odds) Execute(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	n, err := t.Int("n")
	if n%2 == 0 {
		return fmt.Errorf("%d: %w", n, errEven)
	}
	if n == 1 && o.outages < 3 {
		o.outages++
		return errOutage
	}
	out.Emit(n)
	return err
}

type batchOfOdds struct{ odds }

func (o *batchOfOdds) ExecuteBatch(ctx context.Context, tuples []*gstorm.Tuple, out *gstorm.Collector) error {
	for _, t := range tuples {
		if err := o.Execute(ctx, t, out); err != nil {
			return err
		}
	}
	return nil
}

func TestErrorsByClassKeepGoodRows(t *testing.T) {
	for _, limit := range []int{0, 1} {
		for _, bolt := range []gstorm.Bolt{&odds{}, &batchOfOdds{}} {
			t.Setenv("XDG_STATE_HOME", t.TempDir())
			b := gstorm.NewBuilder("classes").Set(gstorm.RetryMax, limit).DeadLetterOn(errEven, errOutage)
			numbers := b.SpoutFunc("numbers", func(_ context.Context, out *gstorm.SpoutCollector) error {
				for n := range 8 {
					out.Emit(n + 1)
				}
				return gstorm.ErrFinished
			}).Output(gstorm.DefaultStream, "n").Flow()
			var got []int64
			numbers.To(b.Bolt("odds", func() gstorm.Bolt { return bolt }).Output(gstorm.DefaultStream, "n")).RetryOn(errOutage).
				Peek(func(t *gstorm.Tuple) error {
					n, err := t.Int("n")
					got = append(got, int64(n))
					return err
				})
			_, err := local.Run(t.Context(), b.Topology(), local.Options{Logger: slog.New(slog.DiscardHandler)})
			if slices.Sort(got); err != nil || !slices.Equal(got, []int64{1, 3, 5, 7}) {
				t.Errorf("%T with the limit %d: got %v and %v, want the odd numbers", bolt, limit, got, err)
			}
		}
	}
}
