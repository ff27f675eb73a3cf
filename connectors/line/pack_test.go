package line

import (
	"errors"
	"fmt"
	"io"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/internal/testkit/seed"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// readAll describes each record of a text, and counts those that were packed. most returns the size of the next block.
func readAll(t *testing.T, text string, l Limits, most func() int) (records []string, inBlocks int) {
	t.Helper()
	from := Cut("text", strings.NewReader(text), l)
	defer from.(Packer).Wait()
	for {
		var block packed.Block
		if end, number := from.(Packer).Pack(&block, most()); number > 0 {
			rows := block.Rows()
			for left := int64(block.Len()) - 1; left >= 0; left-- {
				values, err := packed.Values(rows.Next())
				records = append(records, fmt.Sprintf("%d %#v %v", number-left, values, err))
			}
			records[len(records)-1] += fmt.Sprintf(" to %d.", end)
			inBlocks += block.Len()
			if block.Len()%4 > 0 {
				continue
			}
		}
		record, err := from.Next()
		ok := true
		if errors.Is(err, io.EOF) {
			record, ok, err = from.Rest()
		}
		if err != nil {
			t.Fatal(err)
		}
		if !ok {
			return records, inBlocks
		}
		if l.json {
			record.Values, record.Err = parse(record, l.keys)
		} else if l.plain {
			record.Values = []any{record.Text}
		}
		records = append(records, fmt.Sprintf("%d %#v %v to %d.", record.Number, record.Values, record.Err, record.End))
	}
}

// Values, errors, line numbers and offsets are the same line by line, in blocks, and in blocks that other goroutines have parsed.
func TestBlocksChangeNoRecord(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(8))
	random := seed.Rand(0)
	plain, _ := NewLimits(catalog.Values{"max_line_bytes": 200, "long_lines": skipLong, "bad_bytes": loseBad})
	options := catalog.Values{"fields": []string{"n", "name"}, "numbers": []string{"n"}, "header": true, "quotes": true}
	table, err := plain.OfCSV(options)
	if err != nil {
		t.Fatal(err)
	}
	long := strings.Repeat("x", 200)
	for _, format := range []struct {
		limits        Limits
		header, usual string
		odd           []string
	}{
		{plain.OfJSON(options), "", `{"n":%d,"name":"é"}`, []string{
			"", "no", `{"n":1`, `{"n":1} {"n":2}`, "[\n{\"n\":1}\n,\n{\"n\":2}\n]", "{\"name\":\n{\"n\":3}\n}", byteOrderMark + `{"n":4}`,
			` {"n":5} `, "{\"n\":6,\"name\":\"\xff\"}", `{"n":7,"name":"` + long + `"}`, `{"name":"a\nb"}`,
		}},
		{plain.OfPlainLines(), "", "é %d", []string{"", " ", "\r", "a\rb", "a\r\r", byteOrderMark + "a", "\xff", "\x00", long, long + "x", long[1:] + "\r"}},
		{table, "name,n,other\n", "é,%d,x", []string{
			"", ",,", "name,n,other", "a,1", "a,1,x,,", "a,one,x", "a,,x", ",0,", "a,000,x", ` "a ""b""" , 0.0 ,x`, "\"a\nb,5,x\nc\",0,x", `"open,1,x`,
			byteOrderMark + "a,0,x", "\xff,1,x", long + ",1,x", "'=1,0,x", "Total,SUM,", "Total,SUM,", "Total,SUM,",
		}},
	} {
		for round := range 40 {
			text, sum := []string{"", byteOrderMark}[round%2]+format.header, 0
			for n := range 300 {
				if random.IntN(15) == 0 {
					text += strings.ReplaceAll(format.odd[random.IntN(len(format.odd))], "SUM", strconv.Itoa(sum)) + "\n"
				}
				text += fmt.Sprintf(format.usual, n) + "\n"
				sum += n
			}
			text = strings.ReplaceAll(text[:len(text)-round%5], "\n", []string{"\n", "\r\n", "\r"}[round%3])
			l := format.limits.OfFiles()
			l.buffer = 1000
			want, _ := readAll(t, text, l, func() int { return 0 })
			for _, l.chunk = range []int{0, 20, 150} {
				got, inBlocks := readAll(t, text, l, func() int { return 1 + random.IntN(20) })
				if !slices.EqualFunc(want, got, strings.HasPrefix) || inBlocks == 0 {
					t.Fatalf("%q in chunks of %d bytes, with %d packed records:\n%q, want\n%q", text, l.chunk, inBlocks, got, want)
				}
			}
		}
	}
}
