package web

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/internal/value/badtuple"
)

const (
	// tokenSetting names a batch, so that the server skips it if it comes again.
	tokenSetting = "insert_deduplication_token"
	// windowSetting is how many such names a table without replicas stores.
	windowSetting = "non_replicated_deduplication_window"
	// probeRows is how many rows are checked at once after the server has refused one.
	probeRows = 256
)

// insertSettings make an insert atomic, synchronous and strict. Those that a server does not have are left out.
var insertSettings = map[string]string{
	"async_insert": "0", "insert_deduplicate": "1", "input_format_parallel_parsing": "0", "date_time_input_format": "best_effort",
	"input_format_allow_errors_num": "0", "input_format_allow_errors_ratio": "0", "input_format_skip_unknown_fields": "0", tokenSetting: "",
}

func clickHouseDefinition() catalog.Definition {
	return catalog.Definition{
		Name: "clickhouse", Kind: gstorm.BoltKind, Doc: "inserts tuples as rows into a table of ClickHouse",
		Details: "It uses the HTTP interface. Each field needs a column of its name, and times may be in ISO 8601. A row that the server can't parse, or that violates a constraint, fails alone. " +
			"With checkpoints there is one insert for each checkpoint and 10,000 rows; without, one for all waiting tuples, which makes many small parts at low rates. " +
			"It is tested with Debian's server 18.16, and with the engine 26.11 of chDB for what later versions have added.",
		Options: slices.Concat(endpointOptions("address of the server, such as `https://clickhouse:8443`"), []catalog.Option{
			{Name: "table", Type: catalog.Text, Required: true, Doc: "name of the table, also with its database"},
			{Name: "fields", Type: catalog.Texts, Doc: "write only these fields"},
			{Name: "duplicates", Type: catalog.Truth, Default: false, Doc: "with checkpoints, also write to a table that does not skip repeated batches, such as a `Distributed` one"},
		}),
		Promise: "At least once." + broker.WriterPromise + ": the batch is the `" + tokenSetting + "`. The table has to be replicated, or have a `" + windowSetting + "`; the bolt checks that. " +
			"A `ReplacingMergeTree` is accepted too, and drops repeated rows when it merges. A batch is repeated within seconds, unless gstorm is down: the table's window has to cover the inserts of others meanwhile.",
		Example: `{url: "http://localhost:8123", table: shop.words}`,
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			encoder, err := objectEncoder(v, inputs)
			made := catalog.Made{NewBolt: func() gstorm.Bolt { return broker.NewSink(&inserter{endpoint: endpoint{values: v}, encoder: encoder}) }}
			if v.Bool("duplicates") {
				made = made.Guarantees(gstorm.AtLeastOnce)
			}
			return made, errors.Join(err, checkEndpoint(v))
		},
	}
}

// inserter is the broker.Writer of ClickHouse.
type inserter struct {
	endpoint
	encoder  *codec.Encoder
	settings url.Values // of insertSettings, and the statement
}

func quote(text, by string) string {
	return by + strings.NewReplacer(`\`, `\\`, by, `\`+by).Replace(text) + by
}

// ask returns the result of a query, a line for each row.
func (n *inserter) ask(ctx context.Context, query string) (string, error) {
	result, err := n.do(ctx, call{body: []byte(query + " FORMAT TSVRaw")})
	if status := statusOf(err); status == http.StatusUnauthorized || status == http.StatusForbidden {
		err = broker.Permanent(fmt.Errorf("the server refuses the login in the options url or headers: %w", err))
	}
	return string(result), err
}

// Connect implements broker.Writer.
func (n *inserter) Connect(ctx context.Context, task *gstorm.TaskContext) error {
	if err := n.open(); err != nil {
		return err
	}
	table := n.values.Text("table")
	database, name := "currentDatabase()", quote(table, "`")
	if before, after, has := strings.Cut(table, "."); has {
		database, table, name = quote(before, "'"), after, quote(before, "`")+"."+quote(after, "`")
	}
	engine, err := n.ask(ctx, "SELECT engine, engine_full FROM system.tables WHERE database = "+database+" AND name = "+quote(table, "'"))
	if err != nil {
		return err
	} else if engine == "" {
		return broker.Permanent(fmt.Errorf("option table: there is no table %s, or the user may not see it", name))
	}
	known, err := n.ask(ctx, "SELECT name FROM system.settings")
	if err != nil {
		return err
	}
	n.settings = url.Values{"query": {"INSERT INTO " + name + " FORMAT JSONEachRow"}}
	for _, setting := range strings.Fields(known) {
		if value, wanted := insertSettings[setting]; wanted {
			n.settings.Set(setting, value)
		}
	}
	if !task.Commits || n.values.Bool("duplicates") {
		return nil
	}
	return n.checkEngine(ctx, name, engine)
}

var window = regexp.MustCompile(windowSetting + ` = (\d+)`)

// checkEngine returns an error for a table that would keep a repeated batch twice.
func (n *inserter) checkEngine(ctx context.Context, table, engine string) error {
	kind := strings.Fields(engine)[0]
	fix := "use a MergeTree"
	switch {
	case strings.HasSuffix(kind, "ReplacingMergeTree"):
		return nil
	case !n.settings.Has(tokenSetting):
		fix = "this server has no " + tokenSetting + ", so use a ReplacingMergeTree"
	case strings.HasPrefix(kind, "Replicated"), strings.HasPrefix(kind, "Shared"):
		return nil
	case strings.HasSuffix(kind, "MergeTree"):
		size, err := n.ask(ctx, "SELECT value FROM system.merge_tree_settings WHERE name = '"+windowSetting+"'")
		if own := window.FindStringSubmatch(engine); own != nil {
			size = own[1]
		}
		if remembered, _ := strconv.Atoi(strings.TrimSpace(size)); err != nil || remembered > 0 {
			return err
		}
		fix = "run ALTER TABLE " + table + " MODIFY SETTING " + windowSetting + " = 1000"
	}
	return broker.Permanent(fmt.Errorf("the table %s would store a batch twice that is repeated after a failure: %s, or set the option duplicates", table, fix))
}

// Write implements broker.Writer. A group is one insert, so that it has one token, whichever rows are refused.
func (n *inserter) Write(ctx context.Context, c gstorm.Commit, tuples []*gstorm.Tuple) error {
	items, failed, err := encodeItems(tuples, func(dst []byte, _ int, t *gstorm.Tuple) ([]byte, error) { return n.encoder.Append(ctx, dst, t) })
	if err != nil {
		return err
	}
	if c.Writer == "" { // equal batches are no repetitions, which they would be by their checksums
		c.Writer = rand.Text()
	}
	if n.settings.Has(tokenSetting) {
		n.settings.Set(tokenSetting, c.String())
	}
	for probed := false; len(items) > 0; probed = true {
		row, err := n.insert(ctx, joined(items, "\n"))
		if row < 0 || row >= len(items) {
			return cmp.Or(err, broker.Refused(failed))
		}
		failed[items[row].tuple] = badtuple.Mark(err)
		if !probed {
			if err := n.probe(ctx, items[row+1:], failed); err != nil {
				return err
			}
		}
		items = slices.DeleteFunc(items, func(it item) bool { return failed[it.tuple] != nil })
	}
	return broker.Refused(failed)
}

// probe adds the errors of the rows that the server can't parse, without sending all rows for each. It writes nothing, because each
// insert ends with a line that is not JSON.
func (n *inserter) probe(ctx context.Context, items []item, failed gstorm.TupleErrors) error {
	for len(items) > 0 {
		some := items[:min(len(items), probeRows)]
		row, err := n.insert(ctx, append(joined(some, "\n"), "?\n"...))
		switch {
		case row < 0:
			return cmp.Or(err, errors.New("the server accepts a row that is not JSON"))
		case row < len(some):
			failed[some[row].tuple] = badtuple.Mark(err)
			some = some[:row+1]
		}
		items = items[len(some):]
	}
	return nil
}

// The server quotes the input before it names the row that it can't parse, and after it names the one that violates a constraint.
var (
	unparsed = regexp.MustCompile(`(?s).*\(at row (\d+)\)`)
	violated = regexp.MustCompile(`^Code: 469\b.*? is violated at row (\d+)`)
)

// insert returns the place of the row that an error is about; -1: none.
func (n *inserter) insert(ctx context.Context, rows []byte) (row int, err error) {
	_, err = n.do(ctx, call{query: n.settings, body: rows})
	if refusal, is := errors.AsType[*statusError](err); is {
		found := violated.FindStringSubmatch(refusal.body)
		if found == nil {
			found = unparsed.FindStringSubmatch(refusal.body)
		}
		if found != nil {
			row, _ = strconv.Atoi(found[1]) // 0 for one that is too large
		}
	}
	return row - 1, err
}
