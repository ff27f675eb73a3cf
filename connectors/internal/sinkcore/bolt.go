package sinkcore

import (
	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/internal/model/sinkorder"
)

// Log is the sinkorder.Sink of a target that only appends, so no tuple waits for another.
type Log sinkorder.Kind

// Kind implements sinkorder.Sink.
func (l Log) Kind() sinkorder.Kind { return sinkorder.Kind(l) }

// Follow implements sinkorder.Sink.
func (Log) Follow([]*gstorm.Tuple) {}

// RowOf implements sinkorder.Sink.
func (Log) RowOf(*gstorm.Tuple) (key string, columns []string) { return "", nil }

type order = sinkorder.Sink

// NewSink returns the bolt of a driver. It implements sinkorder.Sink by o, and gstorm.RecordReader if the driver has a record.
func NewSink(w broker.Writer, o sinkorder.Sink) gstorm.Bolt {
	if recorded, ok := w.(broker.RecordWriter); ok {
		return &struct {
			*broker.RecordSink
			order
		}{broker.NewRecordSink(recorded), o}
	}
	return &struct {
		*broker.Sink
		order
	}{broker.NewSink(w), o}
}
