package emit

import (
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"slices"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/host/transfer"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// emitted emits blocks of some sizes to a bolt with three tasks, of which the last takes no runs. It returns the numbers of the rows that each task
// has got, and of those that were refused. The row with the number 300 has a key that can't be hashed.
func emitted(t *testing.T, grouping gstorm.Grouping, emit func(*Emitter, *transfer.Block, Edges, func(int, error)), sizes ...int) (got [3][]int64, refused []int64) {
	t.Helper()
	var fields []string
	if grouping == gstorm.FieldsGrouping {
		fields = []string{"key"}
	}
	b := gstorm.NewBuilder("test")
	b.ShellSpout("a", "cat").Output(gstorm.DefaultStream, "key", "n")
	b.ShellBolt("b", "cat").Parallelism(3).From("a", "", grouping, fields...)
	p, err := plan.Build(b.Topology(), "", nil)
	if err != nil {
		t.Fatal(err)
	}
	queues := make([]*transfer.Queue, 5)
	for i := range queues {
		queues[i] = transfer.NewQueue(1e6, 1e9)
	}
	outbox := transfer.NewOutbox(1, 0, queues, nil, nil)
	outbox.TakesRuns = []bool{2: true, 3: true, 4: false}
	e := New(Options{Plan: p, Component: p.Component("a"), Task: 1, Outbox: outbox, TakesValues: func(*plan.Component) bool { return true }})
	var open uint64
	anchors := []acker.Anchor{{Lineage: new(acker.NewLineage(acker.Edge{Root: acker.NewRoot(1, 1), ID: 1})), Acc: &open}}
	var n int64
	for _, size := range sizes {
		block, first := transfer.NewBlock(), n
		for range size {
			key := []any{n % 17, fmt.Sprint(n % 13), json.Number(fmt.Sprint(n % 17)), nil}[n%4]
			if n == 300 {
				key = math.NaN()
			}
			_ = block.Add([]any{key, n}) // these have no errors
			block.Stamps = append(block.Stamps, acker.Stamp{Place: n})
			n++
		}
		emit(e, block, func(n int) []acker.Lineage { return e.Anchor(anchors, n) }, func(row int, _ error) { refused = append(refused, first+int64(row)) })
	}
	e.Flush()
	for task, q := range queues[2:] {
		q.Each(func(batch *transfer.Batch) {
			for d := range batch.Pin(0) {
				if n, _ := packed.Value(d.Tuple.Packed, 1); n != d.Lineage.Place() {
					t.Fatalf("row %v has the stamp of row %d", n, d.Lineage.Place())
				}
				got[task] = append(got[task], d.Lineage.Place())
			}
			for i := range batch.Parts() {
				_, lineage, _ := batch.Part(i)
				open ^= slices.Collect(lineage.Edges())[0].ID
			}
		})
	}
	if open != 0 || int64(e.Emitted()) != n-int64(len(refused)) {
		t.Errorf("%s: the acks leave %x, and %d of %d rows count as emitted", grouping, open, e.Emitted(), n)
	}
	return got, refused
}

func TestRowsOfABlockReachTheTasksOfSingleTuples(t *testing.T) {
	for _, grouping := range []gstorm.Grouping{gstorm.FieldsGrouping, gstorm.All, gstorm.Global, gstorm.None} {
		got, refused := emitted(t, grouping, (*Emitter).EmitBlock, 1, 256, 0, 100, 2, 256)
		want, wantRefused := emitted(t, grouping, (*Emitter).EmitEach, 1, 256, 0, 100, 2, 256)
		if !reflect.DeepEqual(got, want) || !slices.Equal(refused, wantRefused) {
			t.Errorf("%s: got %v without %v, want %v without %v", grouping, got, refused, want, wantRefused)
		}
	}
}

func TestAShuffleSpreadsBlocksEvenly(t *testing.T) {
	got, _ := emitted(t, gstorm.Shuffle, (*Emitter).EmitBlock, 1, 1, 253, 1, 1, 253, 1, 1, 253)
	for _, rows := range got {
		if len(rows) < 253 || len(rows) > 257 || !slices.IsSorted(rows) {
			t.Errorf("a task has got %d of 765 rows: %v", len(rows), rows)
		}
	}
}

func TestSendBlockReachesTheTasksOfEmitBlock(t *testing.T) {
	sent := 0
	routeAndSend := func(e *Emitter, b *transfer.Block, edges Edges, refuse func(int, error)) {
		targets, isRun := e.RouteBlock(b.Rows())
		if !isRun {
			e.EmitEach(b, edges, refuse)
			return
		}
		sent++
		e.SendBlock(b, targets, edges(len(targets)))
	}
	for _, grouping := range []gstorm.Grouping{gstorm.FieldsGrouping, gstorm.All, gstorm.Global} {
		got, _ := emitted(t, grouping, routeAndSend, 256)
		if want, _ := emitted(t, grouping, (*Emitter).EmitBlock, 256); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v, want %v", grouping, got, want)
		}
	}
	if sent == 0 {
		t.Error("no block was sent as a run")
	}
}
