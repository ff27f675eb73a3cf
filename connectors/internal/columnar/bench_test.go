package columnar

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
)

type order struct {
	ID     *int64     `parquet:"id"`
	User   *string    `parquet:"user,dict"`
	Page   *string    `parquet:"page,dict"`
	Amount int64      `parquet:"amount,optional,decimal(2:12)"`
	Ratio  *float64   `parquet:"ratio"`
	At     *time.Time `parquet:"at,timestamp(millisecond)"`
}

// BenchmarkAgainstTheLibrary reports the rates of writing and reading, relative to those of parquet-go with a struct of the same columns.
func BenchmarkAgainstTheLibrary(b *testing.B) {
	check := func(err error) {
		if err != nil && err != io.EOF {
			b.Fatal(err)
		}
	}
	layout, err := NewLayout(catalog.Values{"columns": "id BIGINT, user STRING, page STRING, amount DECIMAL(12, 2), ratio DOUBLE, at TIMESTAMP(3)"}, nil)
	check(err)
	r, source := rand.New(rand.NewPCG(1, 1)), &gstorm.Source{Fields: layout.Fields()}
	var orders []order
	var tuples []*gstorm.Tuple
	for id := range int64(100_000) {
		o := order{new(id), new(fmt.Sprint("user ", r.IntN(5000))), new(fmt.Sprintf("/items/%x", r.Uint64())), 1 + r.Int64N(1e6), new(r.Float64()), new(time.UnixMilli(1772409600000 + 7*id).UTC())}
		values := []any{id, *o.User, *o.Page, json.Number(fmt.Sprintf("%d.%02d", o.Amount/100, o.Amount%100)), *o.Ratio, o.At.Format(time.RFC3339Nano)}
		orders, tuples = append(orders, o), append(tuples, &gstorm.Tuple{Source: source, Values: values})
	}
	var file []byte
	table := layout.NewTable()
	steps := []func(){
		func() {
			table.Reset()
			for _, t := range tuples {
				check(table.Add(t))
			}
			file, err = table.encode(table.parts[""])
			check(err)
		},
		func() {
			check(parquet.Write(new(bytes.Buffer), orders, parquet.Compression(&parquet.Snappy), parquet.DataPageVersion(1), parquet.DictionaryMaxBytes(dictionaryBytes)))
		},
		func() {
			rows, err := NewReader(bytes.NewReader(file), int64(len(file)), "", catalog.Values{"fields": []string(layout.Fields())})
			for err == nil {
				_, err = rows.Next()
			}
			check(err)
		},
		func() {
			rows, batch := parquet.NewGenericReader[order](bytes.NewReader(file)), make([]order, 256)
			for err = nil; err == nil; clear(batch) {
				_, err = rows.Read(batch)
			}
			check(err)
		},
	}
	var took [4]float64
	for b.Loop() {
		for i, step := range steps {
			begin := time.Now()
			step()
			took[i] += time.Since(begin).Seconds()
		}
	}
	b.ReportMetric(took[1]/took[0], "write/library")
	b.ReportMetric(took[3]/took[2], "read/library")
	b.ReportMetric(float64(b.N*len(tuples))/took[0], "written/s")
	b.ReportMetric(float64(b.N*len(tuples))/took[2], "read/s")
}
