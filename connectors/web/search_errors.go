package web

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"regexp"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/value/badtuple"
)

// outcome is what the bulk API reports of an action.
type outcome struct {
	Status int
	Error  *cause
}

type cause struct {
	Type, Reason string
	Header       map[string]any
	CausedBy     *cause `json:"caused_by"`
}

func (c *cause) Error() string {
	if c.CausedBy == nil {
		return c.Type + ": " + short(c.Reason)
	}
	return c.Type + ": " + short(c.Reason) + ": " + c.CausedBy.Error()
}

var (
	// indexTypes are the errors with the status 400 that are about the index or the cluster. The shard limit is a validation_exception.
	indexTypes = []string{"index_closed_exception", "validation_exception", "invalid_index_name_exception", "routing_missing_exception"}
	// indexReasons finds those whose type errors of documents have too. The reasons of those can quote values, but do not begin with them.
	indexReasons = regexp.MustCompile(`^(\[\d+:\d+\] )?(pipeline with id \[|no write index is defined|only write ops with an op_type|Limit of total fields \[|Validation Failed: |` +
		`mapping set to strict\w*, dynamic introduction of \[.*\] within \[_doc\])`)
	// processorTypes are errors of ingest processors, which have the status 500. A server does not always name the processor.
	processorTypes = []string{"find_match", "fail_processor_exception", "script_exception", "ingest_processor_exception"}
)

// isOfDocument reports whether an error is caused by the content of its document.
func (o *outcome) isOfDocument() bool {
	ofProcessor := false
	for c := o.Error; c != nil; c = c.CausedBy {
		if slices.Contains(indexTypes, c.Type) || indexReasons.MatchString(c.Reason) {
			return false
		}
		ofProcessor = ofProcessor || c.Header["processor_type"] != nil || slices.Contains(processorTypes, c.Type)
	}
	return o.Status == http.StatusBadRequest || o.Status == http.StatusInternalServerError && ofProcessor
}

// bulkErrors adds the errors of the documents that the server refuses, and returns one that is not about a document. actions has their
// number for each tuple.
func bulkErrors(response []byte, rows, actions []int, failed gstorm.TupleErrors) error {
	var bulk struct {
		Items []struct{ Create, Index, Update, Delete *outcome }
	}
	sent := 0
	for _, row := range rows {
		sent += actions[row]
	}
	if err := json.Unmarshal(response, &bulk); err != nil || len(bulk.Items) != sent {
		return fmt.Errorf("the response is not that of the bulk API to %d actions, so check the option url: %s", sent, short(string(response)))
	}
	for _, row := range rows {
		for _, a := range bulk.Items[:actions[row]] {
			switch o := cmp.Or(a.Create, a.Index, a.Update, a.Delete, &outcome{}); {
			case o.Status/100 == 2, o == a.Delete && o.Status == http.StatusNotFound, o == a.Create && o.Status == http.StatusConflict: // it is as it should be
			case o.Error == nil:
				return fmt.Errorf("the server answers an action with the status %d", o.Status)
			case o.isOfDocument():
				failed[row] = badtuple.Mark(o.Error)
			default:
				return fmt.Errorf("the server answers an action with the status %d: %w", o.Status, o.Error)
			}
		}
		bulk.Items = bulk.Items[actions[row]:]
	}
	return nil
}
