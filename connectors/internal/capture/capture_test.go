package capture_test

import (
	"log/slog"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/capture"
)

func TestRequestTakesEffectOnce(t *testing.T) {
	var done []string
	for i, start := range []struct{ id, table, want string }{
		{"a", "orders", "orders"},
		{"a", "orders", ""}, // a restart
		{"b", "orders", "orders"},
		{"a", "orders", ""}, // a rollback
		{"c", "of_another_spout", ""},
		{"", "items", "items"},
		{"", "items", ""},
	} {
		task := &gstorm.TaskContext{Config: gstorm.Config{gstorm.Resnapshot: []any{start.table}, gstorm.ResnapshotID: start.id}}
		r := capture.Requested(task, []string{"items", "orders"}, done)
		if got := strings.Join(r.Tables, " "); got != start.want {
			t.Errorf("start %d: got %q, want %q", i, got, start.want)
		}
		done = r.Record(done)
	}
}

func TestStopNamesBothWaysToContinue(t *testing.T) {
	task := &gstorm.TaskContext{Logger: slog.New(slog.DiscardHandler)}
	err := capture.Stop(task, "the slot is gone", "shop.orders", "old items")
	for _, want := range []string{"the slot is gone", "--resnapshot shop.orders --resnapshot 'old items'", "--accept-loss"} {
		if !broker.IsPermanent(err) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a permanent error with %q", err, want)
		}
	}
	task.Config = gstorm.Config{gstorm.AcceptLoss: true}
	if err := capture.Stop(task, "the slot is gone", "orders"); err != nil {
		t.Errorf("with --accept-loss: %v", err)
	}
}

func TestOrderOfTables(t *testing.T) {
	tables := strings.Fields("items orders invoices users logs items")
	parents := map[string][]string{"items": {"orders", "uncaptured"}, "orders": {"invoices", "users"}, "invoices": {"orders"}, "users": {"users"}}
	if got, want := capture.ParentsFirst(tables, parents), strings.Fields("users logs orders invoices items"); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
	for chosen, want := range map[string]string{"users": "users orders invoices items", "invoices logs": "logs orders invoices items", "items": "items", "": ""} {
		if got := capture.WithReferencing(strings.Fields(chosen), tables, parents); strings.Join(got, " ") != want {
			t.Errorf("%s: got %v, want %s", chosen, got, want)
		}
	}
}

// logged returns a task whose log is in a builder.
func logged() (*gstorm.TaskContext, *strings.Builder) {
	log := &strings.Builder{}
	return &gstorm.TaskContext{Logger: slog.New(slog.NewTextHandler(log, nil))}, log
}

func TestEditsThatLeaveACopyBehindAreWarnedOf(t *testing.T) {
	var scope capture.Scope
	for _, edit := range []struct{ tables, fields, resnapshot, want string }{
		{"a b", "id", "", ""},
		{"a", "id", "", ""},
		{"a c", "id", "", ""},
		{"a b", "id", "", "captured again"},
		{"a", "id n", "", "new columns"},
		{"a", "n", "", ""},
		{"a b", "", "a b", ""},
	} {
		task, log := logged()
		scope = scope.Next(task, catalog.Values{"start": "first", "tables": strings.Fields(edit.tables), "fields": strings.Fields(edit.fields)}, strings.Fields(edit.resnapshot))
		if !strings.Contains(log.String(), edit.want) || edit.want == "" && log.Len() > 0 {
			t.Errorf("%+v: the log has %q", edit, log)
		}
	}
}

func TestAKeyThatRowsCanShareIsWarnedOf(t *testing.T) {
	for declared, want := range map[string]bool{"": false, "ID shop": false, "mail n": false, "id": true} {
		task, log := logged()
		capture.WarnOfSharedKey(task, "t", strings.Fields(declared), [][]string{{"shop", "id"}, {"mail"}})
		if warned := log.Len() > 0; warned != want {
			t.Errorf("%q: the log has %q", declared, log)
		}
	}
}
