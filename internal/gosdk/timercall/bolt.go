// Package timercall calls bolts in Go for their timers. The host and the library for plugins share it.
package timercall

import (
	"context"
	"fmt"

	"github.com/gstorm/gstorm"
)

// Fields are those of the tuples that stand for timers: the name of the timer and its key.
var Fields = gstorm.Fields{"timer", "key"}

// Bolt returns a bolt that hands over tuples to another one, and calls its ExecuteTimer for timers.
func Bolt(b gstorm.Bolt) (gstorm.Bolt, error) {
	timers, ok := b.(gstorm.TimerBolt)
	if !ok {
		return nil, fmt.Errorf("a bolt with the setting %s needs the method ExecuteTimer (gstorm.TimerBolt)", gstorm.Timers)
	}
	return bolt{timers}, nil
}

type bolt struct{ gstorm.TimerBolt }

// Execute implements gstorm.Bolt.
func (b bolt) Execute(ctx context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	if !t.IsTimer() {
		return b.TimerBolt.Execute(ctx, t, out)
	}
	name, err := t.String("timer")
	if err != nil {
		return err
	}
	key, err := Key(t)
	if err != nil {
		return err
	}
	return b.ExecuteTimer(ctx, name, key, out)
}

// Key returns the key of a tuple that stands for a timer.
func Key(t *gstorm.Tuple) (gstorm.Values, error) {
	value, err := t.Value("key")
	if err != nil {
		return nil, err
	}
	key, ok := value.([]any)
	if !ok {
		return nil, fmt.Errorf("the key of a timer is a %T, not a list", value)
	}
	return key, nil
}
