package gstormtest

import (
	"testing"
	"time"

	"github.com/gstorm/gstorm"
)

func capturedOrders(b *gstorm.Builder) *gstorm.Flow {
	options := map[string]any{"path": "orders.json", "envelope": "debezium", "fields": []string{"id", "user", "n"}}
	return b.BuiltinSpout("orders", "json_lines", options).Table("id")
}

func TestATableFollowsUpdatesAndDeletes(t *testing.T) {
	b := gstorm.NewBuilder("t")
	sums := capturedOrders(b).GroupBy("user").Sum("n", "total").Name("sums")
	sums.To(b.BuiltinBolt("save", "file", map[string]any{"path": "sums.csv", "replace": true}))
	h := Start(t, b.Topology(), Options{})
	h.Send("orders", gstorm.Values{1, "ann", 5}, gstorm.Values{2, "bob", 7}, gstorm.Values{3, "cy", 1})
	h.Clear()
	h.Restart()
	h.Send("orders", gstorm.Values{2, "ann", 8, "update"}, gstorm.Values{4, "dee", 2}, gstorm.Values{4, nil, nil, "delete"})
	expect(t, h.Table("save"), "[[ann 13] [cy 1]]")
	expect(t, h.Table("sums"), "[[ann 13] [cy 1]]")
}

func TestChangesLeaveOutASnapshotAlsoAfterAFunction(t *testing.T) {
	b := gstorm.NewBuilder("t")
	large := capturedOrders(b).Filter(func(t *gstorm.Tuple) (bool, error) { n, err := t.Int("n"); return n > 5, err }).Project("id", "n")
	large.Changes(false).Name("live")
	large.Changes(true).Project("operation", "initial").Name("all")
	h := Start(t, b.Topology(), Options{})
	h.Send("orders", gstorm.Values{1, "ann", 6, "insert", true}, gstorm.Values{1, "bob", 6, "update"}, gstorm.Values{1, "bob", 9, "update"}, gstorm.Values{1, "bob", 2, "update"})
	expect(t, h.Emitted("live"), "[[update map[id:1 n:6] map[id:1 n:9] false] [delete map[id:1 n:9] <nil> false]]")
	expect(t, h.Emitted("all"), "[[insert true] [update false] [delete false]]")
}

func TestALateRowCorrectsATableOfWindows(t *testing.T) {
	b := gstorm.NewBuilder("t").Set(gstorm.TimeField, "at")
	source(b, "events").Flow().GroupBy("user").TumblingWindow(time.Minute).Sum("n", "n").GroupBy("user").Aggregate("minutes", "count()", "most", "max(n)").Name("best")
	h := Start(t, b.Topology(), Options{})
	at := h.Now().Unix()
	h.Send("events", gstorm.Values{"ann", 1, at}, gstorm.Values{"ann", 2, at + 60}, gstorm.Values{"bob", 1, at + 200})
	expect(t, h.Table("best"), "[[ann 2 2]]")
	h.Send("events", gstorm.Values{"ann", 4, at + 1})
	h.AdvanceWatermark(time.Unix(at+201, 0))
	expect(t, h.Table("best"), "[[ann 2 5]]")
}

func TestMapWithStateGetsMergedFlowsInTheOrderOfTime(t *testing.T) {
	b := gstorm.NewBuilder("t").Set(gstorm.TimeField, "at").Set(gstorm.TimeLag, 100)
	ordered := source(b, "first").Flow().Merge(source(b, "second").Flow()).OrderByTime()
	gstorm.MapWithState(ordered.GroupBy("user"), func(last int64, t *gstorm.Tuple) (int64, gstorm.Values, error) {
		n, err := t.Int("n")
		if last == 0 {
			return n, nil, err
		}
		return n, gstorm.Values{n - last}, err
	}, "rise").Name("rises")
	h := Start(t, b.Topology(), Options{})
	h.Send("first", gstorm.Values{"ann", 10, 30}, gstorm.Values{"ann", 1, 10})
	h.Send("second", gstorm.Values{"ann", 3, 20})
	h.Finish()
	expect(t, h.Emitted("rises"), "[[2] [7]]")
}
