package main

import (
	"encoding/json"
	"testing"

	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

func TestGstormWritesEachTotalOnce(t *testing.T) {
	program, err := programtest.Gstorm()
	if err != nil {
		t.Fatal(err)
	}
	cluster, err := kfake.NewCluster(kfake.NumBrokers(1))
	if err != nil {
		t.Fatal(err)
	}
	defer cluster.Close()
	address := cluster.ListenAddrs()[0]
	if _, err := run(t.Context(), address, []string{program, "run", "--state", t.TempDir(), "../components/totals.py", "--", address}, 100, 3000); err != nil {
		t.Error(err)
	}
}

func TestCheckNoticesWrongResults(t *testing.T) {
	var right []*kgo.Record
	for p := range payments(2) {
		value, _ := json.Marshal(total{p.id, p.user, 1, p.amount})
		right = append(right, &kgo.Record{Key: []byte(p.user), Value: value})
	}
	if err := check(right, 2); err != nil {
		t.Error(err)
	}
	for name, results := range map[string][]*kgo.Record{
		"missing": right[:1], "duplicate": {right[0], right[1], right[0]}, "key": {right[0], {Value: right[1].Value}},
	} {
		if check(results, 2) == nil {
			t.Errorf("%s: no error", name)
		}
	}
}
