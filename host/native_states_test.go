package host_test

import (
	"context"
	"errors"
	"math/big"
	"reflect"
	"testing"
	"testing/synctest"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/hosttest"
	"github.com/gstorm/gstorm/state"
)

// ledger is the state of an account.
type ledger struct {
	Entries []string
	Sum     big.Int // its pointer has the methods that write it
}

// TestAFailedCallLeavesItsStateAsItWas: the first call with each tuple changes everything and fails, and so does one that panics.
func TestAFailedCallLeavesItsStateAsItWas(t *testing.T) {
	accounts, last, raw := gstorm.State[ledger]{Name: "accounts"}, gstorm.State[*string]{Name: "last"}, gstorm.State[any]{Name: "raw"}
	tried := map[string]int{}
	book := func(_ context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
		line, err := t.String("line")
		if err != nil {
			return err
		}
		account := accounts.Get(out)
		if n := len(account.Entries); n > 0 && *last.Get(out) != account.Entries[n-1] {
			return errors.New("the states do not fit together")
		}
		tried[line]++
		account.Entries = append(account.Entries, line)
		account.Sum = *new(big.Int).Add(&account.Sum, big.NewInt(1<<62))
		accounts.Set(out, account)
		last.Set(out, &line)
		raw.Set(out, len(account.Entries))
		switch {
		case len(accounts.Get(out).Entries) != len(account.Entries) || *last.Get(out) != line || raw.Get(out) != len(account.Entries):
			return errors.New("the call does not see what it has written")
		case tried[line] == 1:
			accounts.Delete(out)
			last.Delete(out)
			if last.Get(out) != nil || accounts.Get(out).Entries != nil {
				return errors.New("the call does not see what it has deleted")
			}
			return errors.New("the first try fails")
		case tried[line] == 2:
			panic("the second one too")
		}
		return nil
	}
	synctest.Test(t, func(t *testing.T) {
		b := gstorm.NewBuilder("accounts")
		b.Spout("lines", func() gstorm.Spout { return &lines{todo: []string{"a", "b", "a", "c", "a"}} }).Output("default", "line")
		b.BoltFunc("book", book).State(accounts, last, raw).From("lines", "", gstorm.Global)
		var store hosttest.Commits
		if err := newCommittingWorker(t, &store, b.Topology()).Run(t.Context()); err != nil {
			t.Fatal(err)
		}
		got := map[string]string{}
		if _, err := store.Load(func(c *state.Change) error {
			if c.Component == "book" {
				got[c.State+c.Key] = string(c.Value)
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
		// each line failed twice when it first came, and held back the later ones
		want := map[string]string{"accounts[]": `{"Entries":["a","b","a","c","a"],"Sum":23058430092136939520}`, "last[]": `"a"`, "raw[]": "5"}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%v, want %v", got, want)
		}
	})
}
