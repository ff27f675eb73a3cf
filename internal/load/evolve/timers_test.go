package evolve_test

import (
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
)

func TestTimersWithoutACallbackAreNamed(t *testing.T) {
	meter := func(names ...any) job {
		return func(b *gstorm.Builder) {
			source(b, "in", "in.json")
			b.BoltFunc("meter", nothing).From("in", "", gstorm.Global).Set(gstorm.States, options{}).Set(gstorm.Timers, true).Set(gstorm.TimerNames, names)
		}
	}
	stored := described(t, meter("bill", "remind"), `meter|gstorm.timers|[]|{"bill":5,"remind":3}`)
	if p, _ := stored.run(t, planOf(t, meter("remind", "bill", "close"))); len(p.Warnings) > 0 {
		t.Errorf("all timers have callbacks: %q", p.Warnings)
	}
	p, _ := stored.run(t, planOf(t, meter("invoice", "remind")))
	if len(p.Warnings) != 1 || !strings.Contains(p.Warnings[0], `"bill" (1)`) || !strings.Contains(p.Warnings[0], "--reset-state meter/gstorm.timers") {
		t.Errorf("got %q, want the timer bill and the flag", p.Warnings)
	}
	if p, _ := stored.run(t, planOf(t, meter("invoice"), "reset meter/gstorm.timers")); len(p.Warnings) > 0 || p.Err() != nil {
		t.Errorf("with the flag: %q, %v", p.Warnings, p.Err())
	}
}
