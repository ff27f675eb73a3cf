package main

import (
	"bytes"
	"context"
	"encoding/json"
	"log"
	"os"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/plugin"
)

func values(*gstorm.Tuple) (gstorm.Values, error) { return nil, nil }

func main() {
	text, err := os.ReadFile(os.Args[1])
	if err != nil {
		log.Fatal(err)
	}
	b := gstorm.NewBuilder("calls").Set("gstorm.time.field", "at")
	var flows []*gstorm.Flow
	for line := range bytes.Lines(text) {
		var op string
		var on, number, other int
		var names []string
		if err := json.Unmarshal(line, &[]any{&op, &on, &names, &number, &other}); err != nil {
			log.Fatal(err)
		}
		if op == "stream" {
			spout := b.SpoutFunc(names[0], func(context.Context, *gstorm.SpoutCollector) error { return nil })
			flows = append(flows, spout.Output("default", names[1:]...).Flow())
		} else {
			flows = append(flows, call(b, flows[on], op, names, number, flows[other]))
		}
	}
	plugin.Main(b.Topology())
}

func call(b *gstorm.Builder, f *gstorm.Flow, op string, names []string, number int, other *gstorm.Flow) *gstorm.Flow {
	seconds := time.Duration(number) * time.Second
	switch op {
	case "to":
		return f.To(b.BoltFunc(names[0], func(context.Context, *gstorm.Tuple, *gstorm.Collector) error { return nil }).Output("default", names[1:]...))
	case "map":
		return f.Map(values, names...)
	case "flat_map":
		return f.FlatMap(func(*gstorm.Tuple, func(...any)) error { return nil }, names...)
	case "each":
		return f.Each(values, names...)
	case "filter":
		return f.Filter(func(*gstorm.Tuple) (bool, error) { return true, nil })
	case "peek":
		return f.Peek(func(*gstorm.Tuple) error { return nil })
	case "project":
		return f.Project(names...)
	case "aggregate":
		return f.AggregateFunc(func(*gstorm.WindowTuples) (gstorm.Values, error) { return nil, nil }, names...)
	case "aggregates":
		var pairs []string
		for _, name := range names {
			pairs = append(pairs, name, "count()")
		}
		return f.Aggregate(pairs...)
	case "persistent_aggregate":
		return gstorm.PersistentAggregate(f, names[0], func(n int, _ *gstorm.Tuple) (int, error) { return n, nil })
	case "count":
		return f.Count(names[0])
	case "sum":
		return f.Sum(names[0], names[1])
	case "top":
		return f.Top(number, names[0])
	case "group_by":
		return f.GroupBy(names...)
	case "shuffle":
		return f.Shuffle()
	case "global":
		return f.Global()
	case "broadcast":
		return f.Broadcast()
	case "parallelism":
		return f.Parallelism(number)
	case "tumbling_window":
		return f.TumblingWindow(seconds)
	case "sliding_window":
		return f.SlidingWindow(seconds, 10*time.Second)
	case "merge":
		return f.Merge(other)
	case "state_query":
		return f.StateQuery(other, names[0])
	case "join":
		return f.Join(other, gstorm.Joining{On: names, Within: seconds, Table: number == 0, Left: number == 30})
	}
	panic(op)
}
