package queries

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/service/standing"
)

// answerFields are the fields of the default stream.
var answerFields = gstorm.Fields{"query", "time", "answer"}

// Definition returns the built-in bolt queries.
func Definition() catalog.Definition {
	return catalog.Definition{
		Name: "queries", Kind: gstorm.BoltKind, Doc: "runs queries that are added and dropped while the topology runs",
		Details: "See [standing queries](docs/guides/standing-queries.md). Without inputs, the queries can read every stream of the topology that does not derive from their own results. " +
			"A topology has one such bolt, and that has one task.",
		Options: []catalog.Option{
			{Name: "streams", Type: catalog.Named, Doc: "streams for the results, each with its fields, such as `[{alerts: [user, ip]}]`. `INSERT INTO alerts` sends the results of a query there"},
		},
		Streams: []catalog.Stream{
			{Name: "default", Fields: "`query`, `time`, `answer`", Doc: "the results of queries that name none of `streams`: the name of the query, the event time, and the fields by name"},
			{Name: "the names in `streams`", Fields: "as in the option", Doc: "the results of queries with this name after `INSERT INTO`"},
		},
		Promise: "Tuples are acked when the queries have them. Results are retried until they are acked. If a worker crashes, the state of the queries is lost, " +
			"unless [checkpoints](docs/concepts/checkpoints.md) are on: then they resume from the last one. A tuple that a query can't handle counts as a failure of the query, and not of the tuple.",
		Example: "{streams: [{large: [word, count]}]}",
		Make:    makeQueries,
	}
}

func makeQueries(v catalog.Values, _ []gstorm.Fields) (catalog.Made, error) {
	into, err := streamsOf(v.Named("streams"))
	outline := catalog.OnDefault(answerFields...)
	for name, fields := range into {
		outline.Outputs[name] = gstorm.Stream{Fields: fields}
	}
	outline.Config = gstorm.Config{gstorm.ToldTime: true, gstorm.TopologyTickFreq: 1}
	outline.Keeps = gstorm.Fields{}
	return catalog.Made{Outline: outline, NewBolt: func() gstorm.Bolt {
		began := time.Now()
		return &bolt{streams: Streams{Into: into}, byOwner: map[string]*running{}, clock: func() time.Duration { return time.Since(began) }}
	}}, err
}

// streamsOf reads the option streams.
func streamsOf(named []catalog.Pair) (map[string]gstorm.Fields, error) {
	into := map[string]gstorm.Fields{}
	for _, p := range named {
		list, isList := p.Value.([]any)
		if strings, ok := p.Value.([]string); ok {
			isList = true
			for _, s := range strings {
				list = append(list, s)
			}
		}
		if text, isText := p.Value.(string); isText {
			list, isList = []any{text}, true
		}
		if !isList || len(list) == 0 || p.Name == gstorm.DefaultStream {
			return nil, fmt.Errorf("option streams, %s: its fields are expected, such as [user, ip], and another name than default", p.Name)
		}
		for _, field := range list {
			text, isText := field.(string)
			if !isText || into[p.Name].Contains(text) {
				return nil, fmt.Errorf("option streams, %s: %v is no name of a field, or is there twice", p.Name, field)
			}
			into[p.Name] = append(into[p.Name], text)
		}
	}
	return into, nil
}

// sampled is of how many tuples one is measured, because reading the clock costs as much as a small query.
const sampled = 16

// bolt runs the queries of a standing.Registry.
type bolt struct {
	registry *standing.Registry // nil: there are none
	clock    func() time.Duration
	task     *gstorm.TaskContext

	mu       sync.Mutex // guards all below, for status
	streams  Streams
	revision uint64              // of the list that was taken up
	queries  []*running          // by name
	named    map[string]*running // the same
	next     []*running          // the list from the next commit on; nil: it is the same
	byOwner  map[string]*running // by the names that components have for those whose state they have (owned)
	owners   uint32              // how many there were
	inputs   []*input
	source   *gstorm.Source // of the last tuple
	input    *input         // its stream; nil: no query reads it
	stale    bool           // inputs have suspended queries
	active   []*chain       // that are told the time
	dropped  []string       // keys of the host's that no query needs any more
	tuples   uint64
	key      []byte        // scratch memory
	judged   time.Duration // when the queries were judged last

	ctx     context.Context // of the current call
	current *running        // the query whose components are called; nil: nobody knows yet
	turned  time.Duration   // since when current has its turn, while time advances
	at      int64           // the event time of what is handled
	mark    int64           // its watermark; 0: none
	reached int64           // the last watermark of the bolt, before the end; 0: none

	answers []answer // of the current call, which emits them when it has released mu: that can take long

	// What follows is only for the bolt's goroutine.
	moment     int64 // of the last answer
	momentText any
}

type answer struct {
	at     int64
	query  *running
	values gstorm.Values  // for the stream of INTO
	named  map[string]any // if there is none
}

// turn has what follows be about a query, and adds the time until then to the one before. It is for calls that can be about several queries.
func (b *bolt) turn(r *running) {
	if r == b.current {
		return
	}
	now := b.clock()
	if b.current != nil {
		b.current.spent += now - b.turned
	}
	b.current, b.turned = r, now
}

func (b *bolt) emit(out *gstorm.Collector) {
	for i := range b.answers {
		a := &b.answers[i]
		at := time.UnixMilli(a.at)
		if a.named == nil {
			out.EmitAt(at, a.query.Into, a.values...)
			continue
		}
		if a.at != b.moment || b.momentText == nil {
			b.moment, b.momentText = a.at, at.UTC().Format(time.RFC3339Nano)
		}
		out.EmitAt(at, "", a.query.label, b.momentText, a.named)
	}
	clear(b.answers) // do not keep the values alive
	b.answers = b.answers[:0]
}

// Serve implements standing.Runner.
func (b *bolt) Serve(r *standing.Registry) { b.registry = r }

// Describe implements standing.Described.
func (b *bolt) Describe(t gstorm.Topology) { b.streams.Topology = t }

// Open implements gstorm.Opener.
func (b *bolt) Open(ctx context.Context, task *gstorm.TaskContext) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.task, b.streams.Sources = task, task.Sources
	b.follow(ctx)
	if b.next != nil {
		b.adopt()
	}
	b.registry.Report(b.report)
	return nil
}

// report returns what the queries have done.
func (b *bolt) report() []standing.Status {
	b.mu.Lock()
	defer b.mu.Unlock()
	list := b.queries
	if b.next != nil {
		list = b.next
	}
	all := make([]standing.Status, len(list))
	counts := map[*chain]map[string]int{} // of keys, by owner
	for i, r := range list {
		keys, c := 0, r.chain
		switch {
		case c == nil:
		case c.owned == nil:
			keys = c.keys()
		default:
			if counts[c] == nil {
				counts[c] = c.owned.OwnerKeys()
			}
			keys = counts[c][r.owner]
		}
		all[i] = r.status(keys)
	}
	return all
}

// follow takes up changes of the list. Where there are commits, they take effect at the next one: then nothing is under way, so a query gets all
// that comes of a spout's tuple, or nothing.
func (b *bolt) follow(ctx context.Context) {
	if b.registry.Revision() == b.revision {
		return
	}
	var list []standing.Query
	list, b.revision = b.registry.List()
	waiting := make(map[string]*running, len(b.next))
	for _, r := range b.next {
		waiting[r.Name] = r
	}
	b.next = make([]*running, len(list))
	for i, q := range list {
		for _, r := range []*running{b.named[q.Name], waiting[q.Name]} {
			if r != nil && r.Number == q.Number {
				b.next[i] = r
			}
		}
		if b.next[i] == nil {
			b.next[i] = b.start(ctx, q)
		}
	}
	if !b.task.Commits {
		b.adopt()
	}
}

// adopt runs the next list.
func (b *bolt) adopt() {
	stays := make(map[*running]bool, len(b.next))
	for _, r := range b.next {
		if stays[r] = true; r.state == standing.Waits {
			if r.state = standing.Runs; r.chain.standard != nil {
				r.chain.activate() // it can have a result before any tuple
			}
		}
	}
	for _, r := range b.queries {
		if !stays[r] {
			b.end(r)
		}
	}
	b.queries, b.next = b.next, nil
	b.named = make(map[string]*running, len(b.queries))
	for _, r := range b.queries {
		b.named[r.Name] = r
	}
	b.index()
}

// index makes the tables by which queries are found.
func (b *bolt) index() {
	b.stale, b.source = false, nil
	b.inputs = make([]*input, len(b.streams.Sources))
	for i, s := range b.streams.Sources {
		b.inputs[i] = &input{Source: s}
	}
	for _, r := range b.queries {
		if r.chain == nil {
			continue
		}
		for k := range r.Needs {
			need := &r.Needs[k]
			for _, in := range b.inputs {
				if in.Component == need.Component && (in.Stream == need.Stream || need.Stream == "" && in.Stream == gstorm.DefaultStream) {
					in.add(r, r.conditions(k))
				}
			}
		}
	}
}

// Execute implements gstorm.Bolt.
func (b *bolt) Execute(ctx context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	err := b.handle(ctx, t, out)
	b.emit(out)
	return err
}

func (b *bolt) handle(ctx context.Context, t *gstorm.Tuple, out *gstorm.Collector) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.follow(ctx); b.stale {
		b.index()
	}
	if t.Source != b.source {
		b.source, b.input = t.Source, b.inputOf(t.Source)
	}
	in := b.input
	if in == nil {
		return nil
	}
	values, err := t.Decode()
	if err != nil {
		return err
	}
	b.tuples++
	b.ctx = ctx
	at := out.EventTime().UnixMilli()
	if watermark, ok := out.Watermark(); ok {
		b.mark = watermark.UnixMilli()
		defer func() { b.mark = 0 }()
	}
	measure := b.tuples%sampled == 0
	for _, r := range in.all {
		b.give(r, t, at, measure)
	}
	for _, constants := range in.tables {
		var of *slot
		var comparable bool
		if of, comparable, b.key = constants.find(b.key, values); !comparable {
			b.giveToAll(constants, t, at, measure)
			continue
		}
		if constants.passed = true; of == nil {
			continue
		}
		b.give(of.first, t, at, measure)
		for _, r := range of.more {
			b.give(r, t, at, measure)
		}
	}
	return nil
}

// giveToAll gives a tuple to the queries of a table whose constants it can't be compared with, so that they fail as they would without the table.
func (b *bolt) giveToAll(of *table, t *gstorm.Tuple, at int64, measure bool) {
	for _, r := range of.queries {
		if of.passed && r.seen <= of.failed { // the tuples that it was spared count as handled
			r.inRow = 0
		}
		b.give(r, t, at, measure)
	}
	of.passed, of.failed = false, b.tuples
}

// inputOf returns a stream, or nil if no query reads it.
func (b *bolt) inputOf(s *gstorm.Source) *input {
	for _, in := range b.inputs {
		if in.Component == s.Component && in.Stream == s.Stream && len(in.all)+len(in.tables) > 0 {
			return in
		}
	}
	return nil
}

// give gives a tuple to a query, unless it has it already.
func (b *bolt) give(r *running, t *gstorm.Tuple, at int64, measure bool) {
	if r.seen == b.tuples {
		return
	}
	r.seen = b.tuples
	if !measure && !r.slow {
		r.take(t, at)
		return
	}
	began := b.clock()
	r.take(t, at)
	took := b.clock() - began
	if r.spent += took; !r.slow {
		r.spent += (sampled - 1) * took
	}
	if r.slow = took >= mostPerTuple; r.slow && began-b.judged >= time.Second { // ticks wait for a whole batch of tuples
		b.judge()
	}
}

// judge suspends queries that take too much, unless it has just done so.
func (b *bolt) judge() {
	now := b.clock()
	if now-b.judged < time.Second/2 {
		return
	}
	for _, r := range b.queries {
		r.judge(now - b.judged)
	}
	b.judged = now
}

// Advance implements gstorm.TimeBolt.
func (b *bolt) Advance(ctx context.Context, to time.Time, out *gstorm.Collector) error {
	b.advance(ctx, to)
	b.emit(out)
	return nil
}

func (b *bolt) advance(ctx context.Context, to time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.ctx, b.current = ctx, nil; !to.Equal(gstorm.EndOfTime) {
		b.reached = to.UnixMilli()
	}
	remaining := b.active[:0]
	for _, c := range b.active {
		switch {
		case c.query != nil && c.query.chain != c: // the query was suspended or dropped
			c.active = false
		case c.standard != nil:
			c.active = c.advanceIfDue(to)
		default:
			c.advance(to)
			c.active = to.UnixMilli() <= c.until
		}
		if c.active {
			remaining = append(remaining, c)
		}
	}
	clear(b.active[len(remaining):])
	b.active = remaining
	if b.clock()-b.judged >= 2*time.Second { // ticks may wait for many watermarks
		b.judge()
	}
}

// Tick takes up changes while no tuples come, advances processing time, and suspends queries that take too much. It implements gstorm.Ticker.
func (b *bolt) Tick(ctx context.Context, out *gstorm.Collector) error {
	b.tick(ctx)
	b.emit(out)
	return nil
}

func (b *bolt) tick(ctx context.Context) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.follow(ctx)
	b.ctx, b.current = ctx, nil
	for _, r := range b.queries {
		if c := r.chain; c != nil && c.standard != nil && c.standard.Ticks() && c.standard.Keys() > 0 {
			c.tick()
		}
	}
	b.judge()
}
