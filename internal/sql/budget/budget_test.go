package budget

import (
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/sql/keyed"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// refusal returns why so many payments exceed a renewed budget, or "".
func refusal(b *Budget, payments int) (why Exceeded) {
	defer func() { why, _ = recover().(Exceeded) }()
	b.Renew()
	for range payments {
		b.Spend(1)
	}
	return ""
}

func TestABudgetLimitsTheTimeOfOneCallAndTheState(t *testing.T) {
	var now int64
	b := &Budget{Store: new(keyed.Store), Clock: func() int64 {
		now += value.Hour
		return now
	}}
	for range 5 {
		if why := refusal(b, 20_000); why != "" {
			t.Fatal("a few pauses:", why)
		}
	}
	if why := refusal(b, 100_000); !strings.Contains(string(why), "10 seconds") {
		t.Errorf("a long call: %q", why)
	}
	table, large := b.Store.NewTable(), strings.Repeat("x", 1<<20)
	for i := range int64(1100) {
		table.Put(string(value.AppendInt(nil, i)), value.Row{large})
	}
	if why := refusal(b, 20_000); !strings.Contains(string(why), "MB of state") {
		t.Errorf("a large state: %q", why)
	}
}
