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
)

func rateLimitDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "rate_limit", Kind: gstorm.BoltKind, Doc: "limits the rate of tuples; the others wait, and none are lost",
		Details: "Waiting tuples can time out. If more tuples can wait than pass within `topology.message.timeout.secs`, " +
			"a warning at the start says so, and recommends a value for `topology.max.spout.pending`, which limits them.",
		Options: []catalog.Option{
			{Name: "rate", Type: catalog.Number, Required: true, Doc: "tuples per second, of all tasks together"},
			{Name: "burst", Type: catalog.Integer, Default: 1, Least: 1, Doc: "tuples that each task may emit at once after a pause"},
		},
		Streams: []catalog.Stream{{Name: "default", Fields: "those of the input", Doc: "every tuple, in order"}},
		Promise: atOnce + " Waiting tuples cause backpressure, up to the spout.",
		Example: "rate: 100",
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			if v.Float("rate") <= 0 {
				return catalog.Made{}, errors.New("option rate must be more than 0")
			}
			outline, err := passing(inputs, gstorm.DefaultStream)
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

// checkWaiting returns an error if a single tuple would time out at this rate, and logs a warning if many waiting tuples
// would. share is the rate of one task.
func (b *rateLimitBolt) checkWaiting(task *gstorm.TaskContext, share float64) error {
	timeout, ok, err := task.Config.Seconds(gstorm.TopologyMessageTimeout)
	if off, set, _ := task.Config.Bool(gstorm.TopologyEnableTimeouts); err != nil || !ok || set && !off {
		return err
	}
	if within := share * timeout.Seconds(); within < 1 {
		return fmt.Errorf("at %g tuples per second and task, a tuple waits longer than %s (%v)", share, gstorm.TopologyMessageTimeout, timeout)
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
