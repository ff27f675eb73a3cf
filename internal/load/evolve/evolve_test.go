package evolve_test

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/builtin"
	"github.com/gstorm/gstorm/internal/load/evolve"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/state"
	"github.com/gstorm/gstorm/stream/sql"
)

type (
	options = map[string]any
	job     func(b *gstorm.Builder)
)

func planOf(t *testing.T, declare job, edits ...any) *plan.Plan {
	t.Helper()
	b := gstorm.NewBuilder("job")
	declare(b)
	topology := b.Topology()
	problems := sql.Settle(topology, builtin.All().Outline).Errors()
	topology.SettleBuiltins(builtin.All().Outline)
	if problems = append(problems, topology.Validate(builtin.All().Outline).Errors()...); len(problems) > 0 {
		t.Fatal(problems)
	}
	p, err := plan.Build(topology, "", gstorm.Config{gstorm.StateEdits: edits})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// store is a checkpoint. Its values are written as "COMPONENT|STATE|KEY|VALUE".
type store []state.Change

func values(lines ...string) (s store) {
	for _, line := range lines {
		parts := strings.SplitN(line, "|", 4)
		s = append(s, state.Change{Component: parts[0], State: parts[1], Key: parts[2], Value: json.RawMessage(parts[3])})
	}
	return s
}

// described returns a checkpoint that a job has written.
func described(t *testing.T, declare job, lines ...string) store {
	t.Helper()
	_, s := store{}.run(t, planOf(t, declare))
	return append(s, values(lines...)...)
}

func (s store) each(visit func(*state.Change) error) error {
	for i := range s {
		if err := visit(&s[i]); err != nil {
			return err
		}
	}
	return nil
}

// run returns the plan of a version, and its first checkpoint.
func (s store) run(t *testing.T, version *plan.Plan) (p *evolve.Plan, next store) {
	t.Helper()
	p, err := evolve.Check(version, s.each)
	if err != nil {
		t.Fatal(err)
	}
	if p.Err() != nil {
		return p, s
	}
	if err := s.each(func(c *state.Change) error {
		return p.Convert(c, func(converted *state.Change, _ bool) { next = append(next, *converted) })
	}); err != nil {
		t.Fatal(err)
	}
	if err := p.Finish(func(converted *state.Change, _ bool) { next = append(next, *converted) }); err != nil {
		t.Fatal(err)
	}
	description, _ := p.Description()
	return p, append(next, description)
}

func (s store) lines() (lines []string) {
	for _, c := range s {
		if c.Component != state.Description {
			lines = append(lines, fmt.Sprintf("%s|%s|%s|%s", c.Component, c.State, c.Key, c.Value))
		}
	}
	slices.Sort(lines)
	return lines
}

func (s store) has(t *testing.T, want ...string) {
	t.Helper()
	if diff := cmp.Diff(values(want...).lines(), s.lines()); diff != "" {
		t.Errorf("stored values (-want +got):\n%s", diff)
	}
}

func source(b *gstorm.Builder, id, path string) *gstorm.Declarer {
	return b.BuiltinSpout(id, "json_lines", options{"path": path, "fields": []any{"at", "user", "shop", "cents", "fee"}})
}

func file(b *gstorm.Builder, path string) *gstorm.Declarer {
	return b.BuiltinBolt(path, "file", options{"path": path})
}

func nothing(context.Context, *gstorm.Tuple, *gstorm.Collector) error { return nil }

func all(*gstorm.Tuple) (bool, error) { return true, nil }

func counter(spout, path string) job {
	return func(b *gstorm.Builder) {
		source(b, spout, path).Flow().GroupBy("user").Count("n").To(file(b, "users"))
	}
}

func carts(id, key string, states ...string) job {
	return func(b *gstorm.Builder) {
		source(b, "pay", "in")
		d := b.BoltFunc(id, nothing).From("pay", "", gstorm.FieldsGrouping, key)
		for _, name := range states {
			d.State(gstorm.State[int]{Name: name})
		}
	}
}

func query(text string) job {
	return func(b *gstorm.Builder) {
		source(b, "pay", "in")
		b.Query(text + " INTO totals")
	}
}

func sums(columns string) job {
	return query("SELECT user, window_start, window_end, " + columns + " FROM pay GROUP BY user WINDOW 1m")
}

func filtered(sinks ...string) job {
	return func(b *gstorm.Builder) {
		pay := source(b, "pay", "in").Flow()
		for _, sink := range sinks {
			if counted := pay.Filter(all).GroupBy("user").Count("n"); sink != "" {
				counted.To(file(b, sink))
			}
		}
	}
}

const (
	offset  = `pay||in|{"offset":9}`
	batch   = `|outbox|["f/users/0"]|{"next":8,"tuples":1,"groups":[[[1]]]}`
	numbers = `|outbox|["f/users/0"]|{"next":8,"tuples":0,"groups":[]}`
	carried = `|gstorm.carried|[0,1]|{"times":[0,0],"tuples":[{"component":"%s","fields":["at","user","shop","cents","fee"],"stream":"default","task":1},[1,"<u>",3,4,5]]}`
)

func TestPlans(t *testing.T) {
	for _, c := range []struct {
		name          string
		before, after job // before is nil for state without a description
		stored        []string
		edits         []any
		want          []string // the stored values afterwards
		says          string   // a part of a warning
		refused       string   // a part of the error
	}{
		{
			name: "a count above another one", before: counter("pay", "in"), stored: []string{`pay.count_n||[1]|2`}, want: []string{`pay.count_n_2||[1]|2`},
			says: "pay.count_n is new and has not seen the rows of earlier runs",
			after: func(b *gstorm.Builder) {
				pay := source(b, "pay", "in").Flow()
				pay.GroupBy("shop").Count("n").To(file(b, "shops"))
				pay.GroupBy("user").Count("n").To(file(b, "users"))
			},
		},
		{
			name: "branches that differ in code are reordered", before: filtered("a", "b"), after: filtered("b", "a"),
			stored: []string{`pay.count_n||[1]|2`, `pay.count_n_2||[1]|5`}, want: []string{`pay.count_n_2||[1]|2`, `pay.count_n||[1]|5`},
		},
		{
			name: "a removed state gives way", before: filtered("a", "b"), after: filtered("b"), says: "--drop-state pay.count_n~1 deletes",
			stored: []string{`pay.count_n||[1]|2`, `pay.count_n_2||[1]|5`}, want: []string{`pay.count_n~1||[1]|2`, `pay.count_n||[1]|5`},
		},
		{
			name: "one branch with code replaces another", before: filtered("a"), after: filtered("b"), stored: []string{`pay.count_n||[1]|2`},
			refused: "--rename-state pay.count_n=pay.count_n to keep its state, or --drop-state pay.count_n",
		},
		{
			name: "twins", before: filtered("", ""), after: filtered("", ""), says: "pay.count_n and pay.count_n_2 differ only in code",
			stored: []string{`pay.count_n||[1]|2`, `pay.count_n_2||[1]|5`}, want: []string{`pay.count_n||[1]|2`, `pay.count_n_2||[1]|5`},
		},
		{name: "a twin is added", before: filtered(""), after: filtered("", ""), stored: []string{`pay.count_n||[1]|2`}, refused: "pay.count_n or pay.count_n_2"},
		{
			name: "a renamed spout takes its offsets, watermarks and tuples along", before: counter("pay", "in"), after: counter("sales", "./in"),
			stored: []string{offset, `pay|gstorm.time|[0,1]|7`, `pay.count_n||[1]|2`, "pay.count_n" + fmt.Sprintf(carried, "pay")},
			want:   []string{`sales||in|{"offset":9}`, `sales|gstorm.time|[0,1]|7`, `sales.count_n||[1]|2`, "sales.count_n" + fmt.Sprintf(carried, "sales")},
		},
		{name: "a spout with another name and source", before: counter("pay", "in"), after: counter("sales", "copy"), stored: []string{offset}, refused: "--rename-state pay=sales"},
		{
			name: "a replaced spout", before: counter("pay", "in"), after: counter("sales", "copy"), edits: []any{"drop pay"},
			stored: []string{offset, `pay|gstorm.time|[0,1]|7`, `pay.count_n||[1]|2`}, want: []string{`sales.count_n||[1]|2`},
		},
		{name: "another file", before: counter("pay", "in"), after: counter("pay", "next"), stored: []string{offset}, want: []string{offset}, says: "path=in and has path=next"},
		{
			name: "tuples without their input", before: counter("pay", "in"), after: filtered("users"), stored: []string{"pay.count_n" + fmt.Sprintf(carried, "gone")},
			refused: "--drop-state pay.count_n/gstorm.carried to lose them",
		},
		{
			name: "columns are swapped", before: sums("sum(cents) AS paid, sum(fee) AS fees"), after: sums("sum(fee) AS fees, count(*) AS n, sum( cents ) AS spent"),
			stored: []string{`totals||["a",0]|[2,200,null,2,3,null]`}, want: []string{`totals||["a",0]|[2,3,null,0,2,200,null]`},
		},
		{
			name: "a formula does not mix old and new aggregates", before: sums("sum(cents) AS paid"), after: sums("sum(cents) AS paid, sum(cents) / count(*) AS mean"),
			stored: []string{`totals||["a",0]|[2,200,null]`}, want: []string{`totals||["a",0]|[2,200,null,0,0,null,0]`},
		},
		{
			name: "an aggregate is changed", before: sums("sum(cents) AS paid"), after: sums("sum(cents - fee) AS paid"), stored: []string{`totals||["a",0]|[2,200,null]`},
			refused: "--reset-state totals/paid to start it empty, or --rename-state totals/paid=totals/paid",
		},
		{
			name: "and kept", before: sums("sum(cents) AS paid"), after: sums("sum(cents - fee) AS paid"), edits: []any{"rename totals/paid=totals/paid"},
			stored: []string{`totals||["a",0]|[2,200,null]`}, want: []string{`totals||["a",0]|[2,200,null]`},
		},
		{
			name: "or reset", before: sums("count(*) AS n, sum(cents) AS paid"), after: sums("count(*) AS n, max(cents) AS paid"), edits: []any{"reset totals/paid"},
			stored: []string{`totals||["a",0]|[2,2,200,null]`}, want: []string{`totals||["a",0]|[2,null]`},
		},
		{
			name:   "windows of a number of tuples, and deferred ones",
			before: query("SELECT sum(cents) AS paid, sum(fee) AS fees FROM pay WINDOW 5 TUPLES"), after: query("SELECT sum(fee) AS fees, max(at) AS latest FROM pay WINDOW 5 TUPLES"),
			stored: []string{`totals.window||[0]|[2,10,100,1,20,200,2]`, `totals.window||[9223372036854775807,1]|[5,6,[[100,1],["t"]]]`},
			want:   []string{`totals.window||[0]|[2,10,1,null,20,2,null]`, `totals.window||[9223372036854775807,1]|[5,6,[[1,null],["t"]]]`},
		},
		{
			name: "a window is changed", before: sums("count(*) AS n"), after: query("SELECT count(*) AS n FROM pay GROUP BY user WINDOW 2m"), stored: []string{`totals||["a",0]|[2]`},
			refused: "totals has changed its window (stored: window length=60 by user; now: window length=120 by user): add --reset-state totals",
		},
		{
			name: "while none is open", before: sums("count(*) AS n"), after: query("SELECT count(*) AS n FROM pay GROUP BY user WINDOW 2m"),
			stored: []string{`totals||[]|{"time":5,"layout":"x"}`}, says: "totals.window is new",
		},
		{name: "another key", before: carts("cart", "user", "items"), after: carts("cart", "shop", "items"), stored: []string{`cart|items|[1]|2`}, refused: "cart has changed its key"},
		{name: "a renamed bolt", before: carts("cart", "user", "items"), after: carts("basket", "user", "items"), stored: []string{`cart|items|[1]|2`}, refused: "--rename-state cart=basket"},
		{
			name: "a renamed state is only unused", before: carts("cart", "user", "items"), after: carts("cart", "user", "books"),
			stored: []string{`cart|items|[1]|2`}, want: []string{`cart|items|[1]|2`}, says: "--rename-state cart/items=cart/books",
		},
		{
			name: "a collection is renamed", before: carts("cart", "user", "items"), after: carts("basket", "user", "books"), edits: []any{"rename cart/items=basket/books"},
			stored: []string{`cart|gstorm.list.items|[1,0]|2`}, want: []string{`basket|gstorm.list.books|[1,0]|2`},
		},
		{
			name: "onto a state with values", before: carts("cart", "user", "items", "books"), after: carts("cart", "user", "books"), edits: []any{"rename cart/items=cart/books"},
			stored: []string{`cart|items|[1]|2`, `cart|books|[1]|3`}, refused: "--drop-state cart/books",
		},
		{
			name: "a state in use is dropped", before: carts("cart", "user", "items"), after: carts("cart", "user", "items"), edits: []any{"drop cart"},
			stored: []string{`cart|items|[1]|2`}, refused: "write --reset-state cart",
		},
		{
			name: "a typo", before: carts("cart", "user", "items"), after: carts("cart", "user", "items"), edits: []any{"reset cart/itmes"},
			stored: []string{`cart|items|[1]|2`}, refused: "did you mean cart/items?",
		},
		{
			name: "a newer version of a state", before: carts("cart", "user", "items"), after: carts("cart", "user", "items"),
			stored: []string{`cart|items|[1]|2`, `cart|gstorm.version|["items"]|2`}, refused: "stored with version 2",
		},
		{
			name: "a renamed sink gets the unwritten batches, and the numbers stay", before: counter("pay", "in"), stored: []string{"users" + batch}, want: []string{"out" + batch, "users" + numbers},
			after: func(b *gstorm.Builder) {
				source(b, "pay", "in").Flow().GroupBy("user").Count("n").To(b.BuiltinBolt("out", "file", options{"path": "users"}))
			},
		},
		{name: "a dropped sink keeps its numbers", before: counter("pay", "in"), after: filtered(), edits: []any{"drop users"}, stored: []string{"users" + batch}, want: []string{"users" + numbers}},
		{
			name: "without a description", after: counter("pay", "in"), says: "pay, pay.count_n has no description",
			stored: []string{offset, `pay.count_n||[1]|2`, `gone|n|[1]|3`}, want: []string{offset, `pay.count_n||[1]|2`, `gone|n|[1]|3`},
		},
		{name: "and with a renamed spout", after: counter("sales", "in"), stored: []string{offset}, refused: "--rename-state pay=sales"},
	} {
		t.Run(c.name, func(t *testing.T) {
			stored := values(c.stored...)
			if c.before != nil {
				stored = described(t, c.before, c.stored...)
			}
			version := planOf(t, c.after, c.edits...)
			p, next := stored.run(t, version)
			if err := p.Err(); err != nil || c.refused != "" {
				if err == nil || c.refused == "" || !strings.Contains(err.Error(), c.refused) {
					t.Fatalf("the error is %v, and should have %q", err, c.refused)
				}
				return
			}
			next.has(t, c.want...)
			if said := strings.Join(p.Warnings, "\n"); !strings.Contains(said, c.says) || c.says == "" && said != "" {
				t.Errorf("the warnings are %q, and should have %q", said, c.says)
			}
			again, same := next.run(t, version)
			if _, current := again.Description(); again.Err() != nil || !current {
				t.Errorf("a restart changes the description, or is refused: %v", again.Err())
			}
			same.has(t, c.want...)
		})
	}
}

func TestAnEditIsAppliedOnce(t *testing.T) {
	job, value := carts("cart", "user", "items"), `cart|items|[1]|2`
	for edit, afterRollback := range map[string][]string{"reset cart @1": {value}, "reset cart": nil} {
		_, s := described(t, job, value).run(t, planOf(t, job, edit))
		s.has(t)
		_, s = append(s, values(value)...).run(t, planOf(t, job, edit))
		s.has(t, value)
		_, s = s.run(t, planOf(t, job))
		_, s = s.run(t, planOf(t, job, edit))
		s.has(t, afterRollback...)
	}
}

func TestTheSameFlagResolvesTheNextChange(t *testing.T) {
	s := described(t, carts("cart", "user", "items"))
	for _, key := range []string{"shop", "fee"} {
		var p *evolve.Plan
		if p, s = append(s, values(`cart|items|[1]|2`)...).run(t, planOf(t, carts("cart", key, "items"), "reset cart")); p.Err() != nil {
			t.Fatal(p.Err())
		}
		s.has(t)
	}
}

func TestARollbackFindsARenamedState(t *testing.T) {
	before := carts("cart", "user", "items")
	_, s := described(t, before, `cart|items|[1]|2`).run(t, planOf(t, carts("basket", "user", "items"), "rename cart=basket @1"))
	_, s = s.run(t, planOf(t, before))
	s.has(t, `cart|items|[1]|2`)
}

func TestAnOrphanIsUsedAgain(t *testing.T) {
	_, s := described(t, filtered("a", "b"), `pay.count_n||[1]|2`, `pay.count_n_2||[1]|5`).run(t, planOf(t, filtered("b")))
	p, s := s.run(t, planOf(t, filtered("a", "b")))
	if s.has(t, `pay.count_n||[1]|2`, `pay.count_n_2||[1]|5`); len(p.Warnings) != 1 || !strings.Contains(p.Warnings[0], "lacks the input") {
		t.Error(p.Warnings)
	}
}

func TestAWindowThatIsEmptyNowMayNotBeAtTheUpgrade(t *testing.T) {
	var inv evolve.Inventory
	if err := described(t, sums("count(*) AS n")).each(inv.Add); err != nil {
		t.Fatal(err)
	}
	if p, err := evolve.MakeLive(&inv, planOf(t, query("SELECT count(*) AS n FROM pay GROUP BY user WINDOW 2m"))); err != nil || p.Err() == nil {
		t.Errorf("%+v, %v", p, err)
	}
}

func TestDescriptionsThatCannotBeRead(t *testing.T) {
	for text, want := range map[string]string{`{"format":5,"components":7}`: "a newer gstorm", `{"format":1,"components":[null]}`: "damaged", `7`: "damaged"} {
		if _, err := evolve.Check(planOf(t, filtered()), values(state.Description+"||[]|"+text).each); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestADescriptionHasNoSecrets(t *testing.T) {
	s := described(t, func(b *gstorm.Builder) {
		b.BuiltinSpout("pay", "json_lines", options{"path": "https://ann:hunter2@localhost/in", "fields": []any{"a"}})
	})
	if text := string(s[0].Value); strings.Contains(text, "hunter2") || !strings.Contains(text, "localhost/in") {
		t.Error(text)
	}
}

// connector returns the plan of a spout whose server is not linked here.
func connector(t *testing.T, id, class, group string) *plan.Plan {
	given := options{"url": "server://localhost"}
	if group != "" {
		given["group"] = group
	}
	p, err := plan.Build(&gstorm.Topology{Name: "job", Components: []gstorm.Component{{
		ID: id, Kind: gstorm.SpoutKind, Config: gstorm.Config{gstorm.Positions: class != "mqtt"}, Implementation: gstorm.Implementation{Type: gstorm.BuiltinImplementation, Name: class, Options: given},
	}}}, "", nil)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

func TestARenameChangesTheDefaultGroup(t *testing.T) {
	for _, c := range []struct {
		class, group         string
		checkpoints, refused bool
	}{
		{"kafka", "", false, true}, {"kafka", "", true, false}, {"kafka", "job-pay", false, false}, {"kafka", "again", false, false}, {"mqtt", "", true, true},
		{"postgres_changes", "", false, true}, {"postgres_changes", "", true, true}, {"postgres_changes", "job-pay", true, false},
	} {
		before, after := connector(t, "pay", c.class, ""), connector(t, "sales", c.class, c.group)
		refusals := evolve.Regrouped(before, after, c.checkpoints)
		if _, s := (store{}).run(t, before); c.checkpoints && c.class != "mqtt" {
			p, _ := append(s, values(offset)...).run(t, after)
			refusals = append(refusals, p.Refusals...)
		}
		if said := strings.Join(refusals, "\n"); strings.Contains(said, "set its option group to job-pay") != c.refused || len(refusals) > 1 {
			t.Errorf("%+v: %q", c, said)
		}
	}
}

func TestAnEditOfFollowKeepsTheOffsets(t *testing.T) {
	reading := func(follow bool) job {
		return func(b *gstorm.Builder) {
			pay := b.BuiltinSpout("pay", "json_lines", options{"path": "in", "fields": []any{"user"}, "follow": follow})
			pay.Flow().To(file(b, "out"))
		}
	}
	offsets := map[bool][]string{
		true:  {`pay||paths|["in"]`, `pay||file 1|{"offset":9}`},
		false: {`pay||paths|{"offset":9}`},
	}
	for followed, stored := range offsets {
		for _, follows := range []bool{true, false} {
			p, next := described(t, reading(followed), stored...).run(t, planOf(t, reading(follows)))
			if p.Err() != nil {
				t.Errorf("follow was %v and is %v: %v", followed, follows, p.Err())
			}
			next.has(t, stored...)
		}
	}
}
