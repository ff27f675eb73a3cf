package main

import (
	"encoding/json"
	"fmt"
	"iter"
	"math/rand/v2"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"
)

const users = 10_000

// payment is a message of the input.
type payment struct {
	id, amount int
	user       string
}

// total is a message of the output: a user's payments up to the one with this ID.
type total struct {
	ID    int    `json:"id"`
	User  string `json:"user"`
	Count int    `json:"count"`
	Total int    `json:"total"`
}

// payments yields the first n, which are the same each time.
func payments(n int) iter.Seq[payment] {
	return func(yield func(payment) bool) {
		random := rand.New(rand.NewPCG(1, 0))
		for id := 0; id < n && yield(payment{id, random.IntN(100_000), fmt.Sprint("user-", random.IntN(users))}); id++ {
		}
	}
}

func (p payment) record() *kgo.Record {
	at := time.Date(2026, 3, 2, 8, 0, 0, 0, time.UTC).Add(time.Duration(p.id) * time.Millisecond)
	return &kgo.Record{Topic: input, Key: []byte(p.user), Value: fmt.Appendf(nil, `{"id":%d,"user":%q,"amount":%d,"currency":"EUR","shop":"shop-%d","card":"%016d","at":%q}`,
		p.id, p.user, p.amount, p.amount%500, p.id*7919, at.Format("2006-01-02T15:04:05.000Z"))}
}

// check returns an error unless there is exactly one correct result for each of the first n payments, in any order.
func check(results []*kgo.Record, n int) error {
	missing, latest := make(map[total]bool, n), map[string]total{}
	for p := range payments(n) {
		before := latest[p.user]
		latest[p.user] = total{p.id, p.user, before.Count + 1, before.Total + p.amount}
		missing[latest[p.user]] = true
	}
	for _, r := range results {
		var got total
		if err := json.Unmarshal(r.Value, &got); err != nil || !missing[got] || string(r.Key) != got.User {
			return fmt.Errorf("the result %s with the key %q is wrong or a duplicate", r.Value, r.Key)
		}
		delete(missing, got)
	}
	if len(missing) > 0 {
		return fmt.Errorf("%d results are missing", len(missing))
	}
	return nil
}
