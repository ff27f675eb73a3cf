package reload

import (
	"io"
	"os"
	"strings"

	"github.com/gstorm/gstorm/connectors/codec"
)

// sampledBytes is how much of two files IsVersionOf compares.
const sampledBytes = 64 << 10

// IsVersionOf reports whether two files have most of their first rows in common, as an export and its backup do. A log has none of the
// lines of its rotated file, or only a few.
func IsVersionOf(path, other string) bool {
	rows, others := sampleRows(path), sampleRows(other)
	shared := 0
	for row := range rows {
		if others[row] {
			shared++
		}
	}
	return shared > 0 && 2*shared >= max(len(rows), len(others))
}

// sampleRows returns the first lines of a file, without the one that may be a header. A file that can't be read has none.
func sampleRows(path string) map[string]bool {
	file, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer func() { _ = file.Close() }() // it was only read
	from, _, err := codec.Decompress(file)
	if err != nil {
		return nil
	}
	text, _ := io.ReadAll(io.LimitReader(from, sampledBytes)) // a part is a sample too
	_, rest, _ := strings.Cut(string(text), "\n")
	rows := map[string]bool{}
	for row := range strings.Lines(rest) {
		rows[strings.TrimSpace(row)] = true
	}
	return rows
}
