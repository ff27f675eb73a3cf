package web

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/codec"
	"github.com/gstorm/gstorm/connectors/line"
	"github.com/gstorm/gstorm/internal/value/badtuple"
)

// longestID is the most bytes that the id of a document has.
const longestID = 512

// searchDefinition returns the bolt of a server with the bulk API.
func searchDefinition(name, server, tested string) catalog.Definition {
	columns := broker.ColumnOptions()
	for i := range columns {
		switch columns[i].Name {
		case "upsert":
			columns[i].Doc = "fields whose values are the `_id` of a document, which then replaces the one before. Several are written as a JSON list"
		case "changes":
			columns[i].Doc = "with `upsert`: the tuples are [changes](docs/guides/change-data-capture.md). Updates and deletes are applied by the fields `operation`, `old` and `unchanged`, which are not written. A truncate becomes a dead letter"
		}
	}
	return catalog.Definition{
		Name: name, Kind: gstorm.BoltKind, Doc: "writes tuples as documents to " + server,
		Details: "It uses the bulk API. A document that the server refuses, for example for its mapping, fails alone. If the server is overloaded or the index is blocked, the batch is sent again. " + tested,
		Options: slices.Concat(endpointOptions("address of the server, such as `https://search:9200`"), []catalog.Option{
			{Name: "index", Type: catalog.Text, Required: true, Doc: "name of the index or alias, or without `upsert` of a data stream"},
		}, columns, sizeOptions()),
		Promise: "At least once." + broker.WriterPromise + ": without `upsert`, the batch and the place in it are the `_id`, so a repeated document is skipped, unless the index has rolled over in between.",
		Example: `{url: "http://localhost:9200", index: words, upsert: word}`,
		Make: func(v catalog.Values, inputs []gstorm.Fields) (catalog.Made, error) {
			chosen := v
			if v.Has("upsert") { // its row has only them
				chosen = nil
			}
			encoder, _ := objectEncoder(chosen, nil) // CheckColumns checks the fields
			err := errors.Join(checkEndpoint(v), broker.CheckColumns(v, inputs))
			if index := v.Text("index"); index == "" || index != strings.ToLower(index) || strings.ContainsAny(index, `\/*?"<>| ,#:%`) || strings.Trim(index, ".") == "" || strings.ContainsAny(index[:1], "_-+") {
				err = errors.Join(err, fmt.Errorf("option index: %q is no valid name, which has lower case and none of \\/*?\"<>|,#:%% and spaces", index))
			}
			return catalog.Made{NewBolt: func() gstorm.Bolt { return broker.NewSink(&indexer{endpoint{values: v}, encoder}) }}, err
		},
	}
}

// indexer is the broker.Writer of OpenSearch and Elasticsearch.
type indexer struct {
	endpoint
	encoder *codec.Encoder
}

// Connect implements broker.Writer.
func (x *indexer) Connect(ctx context.Context, task *gstorm.TaskContext) error {
	if x.http == nil {
		broker.WarnOfOrder(x.values, task)
	}
	if err := x.open(); err != nil {
		return err
	}
	_, err := x.do(ctx, call{})
	switch statusOf(err) {
	case http.StatusUnauthorized:
		return broker.Permanent(fmt.Errorf("the server refuses the login in the options url or headers: %w", err))
	case http.StatusForbidden, http.StatusNotFound: // a user may have no right but to write
		return nil
	}
	return err
}

// Write implements broker.Writer.
func (x *indexer) Write(ctx context.Context, c gstorm.Commit, tuples []*gstorm.Tuple) error {
	actions := make([]int, len(tuples))
	items, failed, err := encodeItems(tuples, func(dst []byte, i int, t *gstorm.Tuple) (text []byte, err error) {
		if !x.values.Has("upsert") {
			actions[i] = 1
			return x.encoder.Append(ctx, appendAction(dst, "create", broker.MessageID(c, i)), t)
		}
		text, actions[i], err = x.appendChange(ctx, dst, t)
		return text, err
	})
	if err != nil {
		return err
	}
	return inBatches(x.values, items, failed, func(items []item) error {
		response, err := x.do(ctx, call{
			path: []string{x.values.Text("index"), "_bulk"}, query: url.Values{"filter_path": {"items.*.status,items.*.error"}},
			header: http.Header{"Content-Type": {ndjson}}, body: joined(items, "\n"),
		})
		if err != nil {
			return err
		}
		return bulkErrors(response, items, actions, failed)
	})
}

// appendAction appends the line of an action. The server chooses an id if there is none.
func appendAction(dst []byte, action, id string) []byte {
	if dst = append(append(append(dst, `{"`...), action...), `":{`...); id != "" {
		dst, _ = line.AppendJSON(append(dst, `"_id":`...), id) // a string has no error
	}
	return append(dst, "}}\n"...)
}

// appendChange appends the actions of a tuple with a key, without the last line break, and returns their number.
func (x *indexer) appendChange(ctx context.Context, dst []byte, t *gstorm.Tuple) (_ []byte, actions int, err error) {
	row, err := broker.ReadRow(x.values, t)
	switch {
	case err != nil:
		return nil, 0, err
	case row.Operation == broker.Truncate:
		return nil, 0, errors.New("a truncate is not applied to an index: delete the documents of the table's former rows, and drop this dead letter")
	case row.Rekeyed && len(row.Unchanged) > 0 && row.Operation == broker.Update:
		return nil, 0, fmt.Errorf("the update changes the key, and lacks the columns %q: give the table REPLICA IDENTITY FULL", row.Unchanged)
	}
	if row.Operation == broker.Delete || row.Operation == broker.Update && row.Rekeyed {
		id, err := documentID(row.Key)
		if dst, actions = appendAction(dst, "delete", id), 1; err != nil || row.Operation == broker.Delete {
			return bytes.TrimSuffix(dst, []byte("\n")), actions, err
		}
	}
	var key []any
	for _, name := range x.values.Texts("upsert") {
		if i := slices.Index(row.Columns, name); i >= 0 {
			key = append(key, row.Values[i])
		} else {
			key = append(key, nil)
		}
	}
	id, err := documentID(key)
	if err != nil {
		return nil, 0, err
	}
	document := &gstorm.Tuple{Source: &gstorm.Source{Fields: row.Columns}, Values: row.Values}
	if len(row.Unchanged) == 0 {
		dst, err = x.encoder.Append(ctx, appendAction(dst, "index", id), document)
		return dst, actions + 1, err
	}
	dst, err = x.encoder.Append(ctx, append(appendAction(dst, "update", id), `{"doc_as_upsert":true,"doc":`...), document)
	return append(dst, '}'), actions + 1, err
}

func documentID(key []any) (id string, err error) {
	if slices.ContainsFunc(key, func(v any) bool { return v == nil }) {
		return "", errors.New("a field of the option upsert is null")
	}
	if len(key) == 1 {
		id, err = broker.ValueText(key[0])
	} else {
		id, err = broker.ValueText(key)
	}
	if err == nil && (id == "" || len(id) > longestID || strings.ToValidUTF8(id, "") != id) {
		err = fmt.Errorf("the fields of the option upsert give the id %q, and an id has 1 to %d bytes of UTF-8", short(id), longestID)
	}
	return id, err
}

// outcome is what the bulk API reports of an action.
type outcome struct {
	Status int
	Error  *cause
}

type cause struct {
	Type, Reason string
	CausedBy     *cause `json:"caused_by"`
}

func (c *cause) Error() string {
	if c.CausedBy == nil {
		return c.Type + ": " + short(c.Reason)
	}
	return c.Type + ": " + short(c.Reason) + ": " + c.CausedBy.Error()
}

// bulkErrors adds the errors of the documents that the server refuses, and returns one that is not about a document. actions has their
// number for each tuple.
func bulkErrors(response []byte, items []item, actions []int, failed gstorm.TupleErrors) error {
	var bulk struct {
		Items []struct{ Create, Index, Update, Delete *outcome }
	}
	sent := 0
	for _, it := range items {
		sent += actions[it.tuple]
	}
	if err := json.Unmarshal(response, &bulk); err != nil || len(bulk.Items) != sent {
		return fmt.Errorf("the response is not that of the bulk API to %d actions, so check the option url: %s", sent, short(string(response)))
	}
	for _, it := range items {
		for _, a := range bulk.Items[:actions[it.tuple]] {
			switch o := cmp.Or(a.Create, a.Index, a.Update, a.Delete, &outcome{}); {
			case o.Status/100 == 2, o == a.Delete && o.Status == http.StatusNotFound, o == a.Create && o.Status == http.StatusConflict: // it is as it should be
			case o.Error == nil:
				return fmt.Errorf("the server answers an action with the status %d", o.Status)
			case o.Status == http.StatusBadRequest && o.Error.Type != "index_closed_exception":
				failed[it.tuple] = badtuple.Mark(o.Error)
			default:
				return fmt.Errorf("the server answers an action with the status %d: %w", o.Status, o.Error)
			}
		}
		bulk.Items = bulk.Items[actions[it.tuple]:]
	}
	return nil
}
