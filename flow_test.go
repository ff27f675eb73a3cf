package gstorm_test

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
)

func same(t *gstorm.Tuple) (gstorm.Values, error) { return t.Decode() }

func all(*gstorm.Tuple) (bool, error) { return true, nil }

func sizes(n int, _ *gstorm.Tuple) (int, error) { return n, nil }

// posts returns a flow of tuples with the fields user and text.
func posts(b *gstorm.Builder) *gstorm.Flow {
	return b.Spout("posts", nil).Output("default", "user", "text").Flow()
}

// early returns a flow with early results.
func early(b *gstorm.Builder) *gstorm.Flow {
	return posts(b).TumblingWindow(time.Minute).Early(0).Count("n")
}

// State is stored under the IDs of bolts, so a running flow can get early results and a consumer of its late tuples.
func TestLateTuplesAndEarlyResultsChangeNoID(t *testing.T) {
	b := gstorm.NewBuilder("t")
	windows := posts(b).SessionWindow(time.Minute).Early(time.Second).AggregateFunc(func(*gstorm.WindowTuples) (gstorm.Values, error) { return nil, nil }, "n")
	windows.Filter(all)
	windows.Late().Count("late")
	inputs := map[string]string{}
	for _, c := range b.Topology().Components[1:] {
		inputs[c.ID] = c.Inputs[0].From + " " + c.Inputs[0].Stream
	}
	want := map[string]string{"posts.aggregate_n_filter": "posts default", "posts.count_late": "posts.aggregate_n_filter.window late"}
	if diff := cmp.Diff(want, inputs); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

// Steps are one bolt until another step needs the tuples in between. Topology can be called at any time, and again.
func TestComponentsOfFlows(t *testing.T) {
	b := gstorm.NewBuilder("t")
	words := posts(b).Map(same, "word").Filter(all)
	b.Topology()
	words.Each(same, "size").To(b.Bolt("save", nil)).Parallelism(3)
	words.Project("word")
	inputs := map[string]string{}
	for _, c := range b.Topology().Components {
		for _, in := range c.Inputs {
			inputs[c.ID] += in.From
		}
	}
	want := map[string]string{"posts.map_word_filter": "posts", "posts.each_size": "posts.map_word_filter", "posts.project_word": "posts.map_word_filter", "save": "posts.each_size"}
	if diff := cmp.Diff(want, inputs); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
	save, err := b.Topology().Lookup("save")
	if err != nil || save.Parallelism != 3 || len(save.Inputs) != 1 {
		t.Errorf("save is %+v (%v)", save, err)
	}
}

// Stored state is found by the ID of its bolt, so concurrency can be added to a flow that has run before.
func TestConcurrencyChangesOnlyTheSettingsOfABolt(t *testing.T) {
	b := gstorm.NewBuilder("t")
	words := posts(b).Map(same, "word").Concurrency(8, true).Filter(all)
	gstorm.PersistentAggregate(words.GroupBy("word"), "n", sizes).Filter(all).Concurrency(4, true)
	got := map[string][2]any{}
	for _, c := range b.Topology().Components[1:] {
		got[c.ID] = [2]any{c.Config[gstorm.Concurrency], c.Config[gstorm.ConcurrencyOrdered]}
	}
	want := map[string][2]any{"posts.map_word_filter": {8, true}, "posts.persistent_aggregate_n_filter": {4, nil}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("-want +got:\n%s", diff)
	}
}

func TestNamesAreTheIDsOfBolts(t *testing.T) {
	for want, build := range map[string]func(*gstorm.Flow){
		"total": func(f *gstorm.Flow) { gstorm.PersistentAggregate(f, "n", sizes).Name("total").Filter(all) },
		"long":  func(f *gstorm.Flow) { f.Map(same, "word").Filter(all).Name("long").Project("word") },
		"words long": func(f *gstorm.Flow) {
			f.Map(same, "word").Name("words").Filter(all).Filter(all).Name("long").Filter(all)
		},
		"added posts.count_n":           func(f *gstorm.Flow) { f.Count("n").Name("added"); f.Count("n") },
		"posts.count_n_2 posts.count_n": func(f *gstorm.Flow) { f.Count("n"); f.Count("n").Name("posts.count_n") },
		"n posts.state_query_seen":      func(f *gstorm.Flow) { f.StateQuery(f.Count("n").Name("n"), "seen") },
	} {
		b := gstorm.NewBuilder("t")
		build(posts(b))
		topology := b.Topology()
		var ids []string
		for _, c := range topology.Components[1:] {
			ids = append(ids, c.ID)
			if topology.Component(c.Inputs[0].From) == nil {
				t.Errorf("%s has the unknown source %s", c.ID, c.Inputs[0].From)
			}
		}
		if got := strings.Join(ids, " "); got != want || len(topology.Problems) > 0 {
			t.Errorf("the bolts are %q, want %q; problems: %v", got, want, topology.Problems)
		}
	}
}

func TestConcurrencyIsOnlyForBolts(t *testing.T) {
	b := gstorm.NewBuilder("t")
	b.Spout("posts", nil).Concurrency(2)
	topology := b.Topology()
	topology.Config = gstorm.Config{gstorm.Concurrency: 2}
	problems := topology.Validate(nil).Error()
	for _, want := range []string{`spout "posts" has the setting gstorm.concurrency`, "gstorm.concurrency is set for the whole topology"} {
		if !strings.Contains(problems, want) {
			t.Errorf("%s\nlacks %q", problems, want)
		}
	}
}

func TestMistakesInFlows(t *testing.T) {
	for want, build := range map[string]func(*gstorm.Builder){
		"project: there is no field txt, did you mean text?": func(b *gstorm.Builder) { posts(b).Project("txt") },
		"each: there is a field text already":                func(b *gstorm.Builder) { posts(b).Each(same, "text") },
		"map needs the names of its fields":                  func(b *gstorm.Builder) { posts(b).Map(same) },
		"map needs a function":                               func(b *gstorm.Builder) { posts(b).Map(nil, "a") },
		"outer is for a join of two tables": func(b *gstorm.Builder) {
			p := posts(b)
			p.Join(p, gstorm.Joining{On: []string{"user"}, Within: time.Second, Outer: true})
		},
		"count has one result for all tuples":                     func(b *gstorm.Builder) { posts(b).GroupBy("user").Filter(all).Count("n") },
		"sum has one result for all tuples":                       func(b *gstorm.Builder) { posts(b).GroupBy("user").Project("user").Sum("user", "n") },
		"top: there is no field txt, did you mean text?":          func(b *gstorm.Builder) { posts(b).TumblingWindow(time.Second).Top(3, "txt") },
		"map can't follow a window":                               func(b *gstorm.Builder) { posts(b).TumblingWindow(time.Second).Map(same, "n") },
		"persistent_aggregate can't follow a window":              func(b *gstorm.Builder) { gstorm.PersistentAggregate(posts(b).TumblingWindow(time.Second), "n", sizes) },
		"parallelism is about the step before it":                 func(b *gstorm.Builder) { posts(b).GroupBy("user").Parallelism(3) },
		"concurrency is about the step before it":                 func(b *gstorm.Builder) { posts(b).Count("n").Concurrency(3, true) },
		"concurrency has to be an integer of at least 1, it is 0": func(b *gstorm.Builder) { posts(b).Filter(all).Concurrency(0, true) },
		"name is about the step before it":                        func(b *gstorm.Builder) { posts(b).Filter(all).GroupBy("user").Name("a") },
		"name is about one step":                                  func(b *gstorm.Builder) { p := posts(b); p.Filter(all).Merge(p).Name("a") },
		`name is for steps, and the component "posts"`:            func(b *gstorm.Builder) { posts(b).Name("a") },
		"name needs a string that is not empty":                   func(b *gstorm.Builder) { posts(b).Count("n").Name("") },
		`the name "a b" can only have letters`:                    func(b *gstorm.Builder) { posts(b).Count("n").Name("a b") },
		`the name "posts.window" is reserved`:                     func(b *gstorm.Builder) { posts(b).Count("n").Name("posts.window") },
		`the name "posts" is the id of a component`:               func(b *gstorm.Builder) { posts(b).Count("n").Name("posts") },
		`the step has the name "a" already`:                       func(b *gstorm.Builder) { posts(b).Count("n").Name("a").Name("b") },
		`two steps have the name "a"`:                             func(b *gstorm.Builder) { posts(b).Count("n").Name("a").Filter(all).Name("a") },
		"Versioned is about the step before it":                   func(b *gstorm.Builder) { posts(b).Count("n").Versioned(2) },
		"Match takes pairs":                                       func(b *gstorm.Builder) { posts(b).GroupBy("user").Match(time.Second, nil, "n") },
		"match needs a key":                                       func(b *gstorm.Builder) { posts(b).Match(time.Second, nil, "n", "1") },
		"late is about the step before it":                        func(b *gstorm.Builder) { early(b).Finals().Top(1, "n").Late() },
		"a count window has no late tuples":                       func(b *gstorm.Builder) { posts(b).CountWindow(2, 0).Count("n").Late() },
		"Early is about the window before it":                     func(b *gstorm.Builder) { posts(b).Early(0) },
		"finals drops early results, and this flow has none":      func(b *gstorm.Builder) { posts(b).SessionWindow(time.Second).Count("n").Finals() },
		"top can't compare the groups of a session":               func(b *gstorm.Builder) { posts(b).SessionWindow(time.Second).Count("n").Top(1, "n") },
		"top would get each window several times":                 func(b *gstorm.Builder) { early(b).Top(1, "n") },
		"sum would get each window several times":                 func(b *gstorm.Builder) { early(b).Filter(all).TumblingWindow(time.Hour).Sum("n", "n") },
		"persistent_aggregate would get each window":              func(b *gstorm.Builder) { gstorm.PersistentAggregate(early(b), "n", sizes) },
		"Aggregate takes pairs":                                   func(b *gstorm.Builder) { posts(b).TumblingWindow(time.Second).Aggregate("n") },
		"the merged flows have different fields: user, text; n":   func(b *gstorm.Builder) { p := posts(b); p.Merge(p.Map(same, "n")).Filter(all) },
		"a merged flow can't be joined": func(b *gstorm.Builder) {
			p := posts(b)
			p.Join(p.Merge(p), gstorm.Joining{On: []string{"user"}, Within: time.Second})
		},
		"join uses a flow of another topology": func(b *gstorm.Builder) { posts(b).Join(posts(gstorm.NewBuilder("other")), gstorm.Joining{}) },
	} {
		b := gstorm.NewBuilder("t")
		build(b)
		problems := b.Topology().Problems
		if len(problems) != 1 || !strings.HasPrefix(problems[0].Message, want) || problems[0].At.File != "flow_test.go" {
			t.Errorf("%v, want %q", problems, want)
		}
	}
}

// A topology must not run while the fields of a step are unknown.
func TestUnknownFieldsInFlows(t *testing.T) {
	b := gstorm.NewBuilder("t")
	b.BuiltinSpout("lines", "lines", nil).Flow().Filter(all)
	lines := func(gstorm.Kind, *gstorm.Implementation, []gstorm.Fields) (gstorm.Outline, error) {
		return gstorm.Outline{Outputs: map[string]gstorm.Stream{"default": {Fields: gstorm.Fields{"line"}}}}, nil
	}
	topology := b.Topology()
	if len(topology.Validate(lines).Errors()) == 0 {
		t.Error("it is valid before SettleBuiltins")
	}
	topology.SettleBuiltins(lines)
	if fields := topology.Component("lines.filter").Outputs["default"].Fields; fields.String() != "line" || len(topology.Validate(lines)) > 0 {
		t.Errorf("fields %v, problems %v", fields, topology.Validate(lines))
	}
}
