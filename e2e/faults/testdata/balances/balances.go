// Running balances by a concurrent bolt and a flow, which fail at random. The argument is the input.
package main

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/plugin"
)

var balance = gstorm.State[int64]{Name: "balance"}

func book(balance int64, t *gstorm.Tuple) (int64, error) {
	amount, err := t.Int("amount")
	if balance+amount >= 0 {
		balance += amount
	}
	time.Sleep(rand.N(5 * time.Millisecond)) // simulates a remote call, so that concurrent tuples finish out of order
	if rand.N(100) == 0 {
		err = errors.New("on purpose")
	}
	return balance, err
}

func account(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	name, nameErr := t.String("account")
	booked, err := book(balance.Get(out), t)
	balance.Set(out, booked)
	out.Emit(name, booked)
	return errors.Join(nameErr, err)
}

func main() {
	input := os.Args[1]
	b := gstorm.NewBuilder("balances")
	b.Set(gstorm.StateCache, 5)
	b.Set(gstorm.CommitEvery, 0.2)
	sink := func(name string) *gstorm.Declarer {
		return b.BuiltinBolt("save_"+name, "file", map[string]any{"path": input + "." + name})
	}
	bookings := b.BuiltinSpout("bookings", "json_lines", map[string]any{"path": input, "fields": []string{"account", "amount"}}).Flow().GroupBy("account")
	bookings.To(b.BoltFunc("account", account).Output("default", "account", "balance").State(balance).Concurrency(8)).To(sink("bolt"))
	gstorm.PersistentAggregate(bookings, "balance", book).Concurrency(8, true).To(sink("flow"))
	plugin.Main(b.Topology())
}
