package sinktest

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/model/history"
)

// Key is the type of a key column, and three values in JSON: one that is written, another spelling of it, and a different value.
type Key [4]string

// manyKeys are more than a sink sends at once.
const manyKeys = 12_000

// Prune checks history.Pruner. bolt returns a sink with some options and those of its server, and query is as for Values.
func Prune(t *testing.T, query func(statement string) []string, bolt func(options map[string]any) gstorm.Bolt, keys ...Key) {
	t.Helper()
	source := &gstorm.Source{Fields: gstorm.Fields{"id", "k", "operation"}}
	tuple := func(id any, key string) *gstorm.Tuple {
		return &gstorm.Tuple{Source: source, JSON: fmt.Appendf(nil, `[%v, %s, "insert"]`, id, key)}
	}
	for i, key := range keys {
		options := map[string]any{"table": "pruned", "upsert": []string{"id", "k"}, "fields": []string{"id", "k"}, "changes": i%2 == 0}
		pruner := bolt(options).(history.Pruner)
		expect := func(what string, want int64, failure error, keep ...*gstorm.Tuple) {
			t.Helper()
			deleted, err := pruner.Prune(t.Context(), &gstorm.TaskContext{Logger: slog.New(slog.DiscardHandler)}, func(yield func(*gstorm.Tuple, error) bool) {
				for _, kept := range keep {
					if !yield(kept, nil) {
						return
					}
				}
				if failure != nil {
					yield(nil, failure)
				}
			}, nil)
			if deleted != want || !errors.Is(err, failure) {
				t.Fatalf("%s, %s: %d rows were deleted, want %d: %v", key[0], what, deleted, want, err)
			}
		}
		query("DROP TABLE IF EXISTS pruned")
		expect("a missing table", 0, nil)
		query("CREATE TABLE pruned (id int, k " + key[0] + ", UNIQUE (id, k))")
		query("INSERT INTO pruned VALUES (1, NULL)")
		sink := bolt(options)
		connectortest.Open(t, sink)
		if err := sink.(gstorm.BatchBolt).ExecuteBatch(t.Context(), []*gstorm.Tuple{tuple(1, key[1]), tuple(2, key[1]), tuple(3, key[3])}, nil); err != nil {
			t.Fatal(err)
		}
		connectortest.Close(t, sink)
		keep := []*gstorm.Tuple{tuple(1, key[2]), tuple(1, key[2]), tuple(1, "null"), tuple(`"x"`, key[1]), tuple(1<<40, key[1]), tuple(2, key[3])}
		for id := 10; i == 0 && id < manyKeys; id++ {
			keep = append(keep, tuple(id, key[1]))
		}
		expect("an error", 0, errors.New("no more"), keep...)
		expect("some keys", 2, nil, append(keep, tuple(3, key[3]))...)
		if left := strings.Join(query("SELECT id FROM pruned ORDER BY id"), " "); left != "1 3" {
			t.Errorf("%s: the rows %s are left, want 1 3", key[0], left)
		}
		expect("no keys", 2, nil)
	}
	if key := bolt(map[string]any{"table": "pruned"}).(history.Pruner).PruneKey(); key != nil {
		t.Errorf("a sink that appends has the key %q", key)
	}
}

// PruneWithAnotherKey checks that a sink deletes no row of a table that would refuse its upserts. The arguments are those of Prune.
func PruneWithAnotherKey(t *testing.T, query func(statement string) []string, bolt func(options map[string]any) gstorm.Bolt) {
	t.Helper()
	query("CREATE TABLE narrow (id int PRIMARY KEY, k int)")
	query("INSERT INTO narrow VALUES (1, 1)")
	pruner := bolt(map[string]any{"table": "narrow", "upsert": []string{"id", "k"}}).(history.Pruner)
	_, err := pruner.Prune(t.Context(), &gstorm.TaskContext{Logger: slog.New(slog.DiscardHandler)}, func(func(*gstorm.Tuple, error) bool) {}, nil)
	if rows := query("SELECT id FROM narrow"); err == nil || len(rows) != 1 {
		t.Errorf("the table has the rows %v after the error %v, want its row and an error", rows, err)
	}
}
