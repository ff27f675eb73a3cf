package basic

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"golang.org/x/time/rate"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/value/keys"
)

func rateLimitDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "rate_limit", Kind: gstorm.BoltKind, Doc: "limits the rate of tuples; the others wait, and none are lost",
		Details: "Waiting tuples can time out. If more tuples can wait than pass within `topology.message.timeout.secs`, " +
			"a warning at the start says so, and recommends a value for `topology.max.spout.pending`, which limits them.\n\n" +
			"With `by`, each key has its own limit, and its tuples wait without delaying other keys. With several tasks, subscribe with the fields grouping on fields of `by`; " +
			"otherwise each task gets a share of a key's rate. A task stops reading, which delays all keys, while `max_waiting` tuples wait, or while one more tuple of a key " +
			"would wait for over 80 % of the message timeout. The log says so once. A key is forgotten as soon as its limit has recovered.",
		Options: []catalog.Option{
			{Name: "rate", Type: catalog.Number, Required: true, Doc: "tuples per second, of all tasks together; with `by`, of each key"},
			{Name: "burst", Type: catalog.Integer, Default: 1, Least: 1, Doc: "tuples that each task may emit at once after a pause; with `by`, of each key"},
			{Name: "by", Type: catalog.Texts, Doc: "fields whose values are the key; without it, one limit covers all tuples"},
			{Name: "max_waiting", Type: catalog.Integer, Default: 10_000, Least: 1, Doc: "with `by`: tuples that may wait in each task, of all keys together"},
		},
		Streams: []catalog.Stream{{Name: "default", Fields: "those of the input", Doc: "every tuple, in order; with `by`, in order for each key"}},
		Promise: atOnce + " Waiting tuples cause backpressure, up to the spout.",
		Example: "rate: 100",
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			if v.Float("rate") <= 0 {
				return catalog.Made{}, errors.New("option rate must be more than 0")
			}
			outline, err := passing(inputs, gstorm.DefaultStream)
			if by := v.Texts("by"); len(by) > 0 {
				outline.Config = gstorm.Config{gstorm.TopologyTickFreq: releaseEvery.Seconds()}
				return catalog.Made{Outline: outline, NewBolt: func() gstorm.Bolt {
					return &keyedLimitBolt{keys: keys.Reader{Fields: by}, rate: v.Float("rate"), burst: v.Int("burst"), maxWaiting: v.Int("max_waiting")}
				}}, errors.Join(err, catalog.CheckFields("by", by, inputs))
			}
			return catalog.Made{Outline: outline, NewBolt: func() gstorm.Bolt {
				return &rateLimitBolt{rate: v.Float("rate"), burst: v.Int("burst")}
			}}, err
		},
	}
}

type rateLimitBolt struct {
	catalog.NoTicks
	rate    float64
	burst   int
	limiter *rate.Limiter
}

// Open implements gstorm.Opener.
func (b *rateLimitBolt) Open(_ context.Context, task *gstorm.TaskContext) error {
	share := b.rate / float64(max(task.Tasks, 1))
	b.limiter = rate.NewLimiter(rate.Limit(share), b.burst)
	return b.checkWaiting(task, share)
}

// messageTimeout returns the message timeout; 0: there is none. It returns an error if a single tuple would time out. share is the
// rate of one task.
func messageTimeout(task *gstorm.TaskContext, share float64) (time.Duration, error) {
	timeout, ok, err := task.Config.Seconds(gstorm.TopologyMessageTimeout)
	if off, set, _ := task.Config.Bool(gstorm.TopologyEnableTimeouts); err != nil || !ok || set && !off {
		return 0, err
	}
	if within := share * timeout.Seconds(); within < 1 {
		return 0, fmt.Errorf("at %g tuples per second and task, a tuple waits longer than %s (%v)", share, gstorm.TopologyMessageTimeout, timeout)
	}
	return timeout, nil
}

// checkWaiting returns the error of messageTimeout, and logs a warning if many waiting tuples would time out.
func (b *rateLimitBolt) checkWaiting(task *gstorm.TaskContext, share float64) error {
	timeout, err := messageTimeout(task, share)
	if timeout == 0 {
		return err
	}
	waiting, ok, err := task.Config.Int(gstorm.TopologyMaxSpoutPending)
	if err != nil {
		return err
	}
	if !ok {
		if waiting, _, err = task.Config.Int(gstorm.TopologyReceiveBuffer); err != nil {
			return err
		}
	}
	if time.Duration(float64(waiting)/share*float64(time.Second)) > timeout {
		task.Logger.Warn("more tuples can wait for the rate limit than pass within the message timeout; the others time out and are replayed",
			slog.Int("waiting", waiting), slog.Float64("rate", share), slog.Duration("timeout", timeout),
			slog.String("hint", fmt.Sprintf("set %s to %d at most", gstorm.TopologyMaxSpoutPending, int(share*timeout.Seconds()))))
	}
	return nil
}

// Execute emits the tuple as soon as the rate allows it. It implements gstorm.Bolt.
func (b *rateLimitBolt) Execute(ctx context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	values, err := t.Decode()
	if err != nil {
		return err
	}
	if err := b.limiter.Wait(ctx); err != nil {
		return fmt.Errorf("wait for the rate limit: %w", err)
	}
	out.Emit(values...)
	return nil
}
