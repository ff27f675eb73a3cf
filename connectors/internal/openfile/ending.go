package openfile

import (
	"bytes"
	"os"
	"strings"

	"github.com/gstorm/gstorm/internal/sys/fileglob"
)

// EndsWithinLine reports whether the last byte of a file is no line break.
func EndsWithinLine(path string) bool { return endsWithOther(path, "\r\n") }

// EndsWithinCell is EndsWithinLine for a file of text whose last byte does not close its record either.
func EndsWithinCell(path string) bool {
	isCompressed := path != fileglob.Uncompressed(path)
	return !isCompressed && endsWithOther(path, "\r\n\"}]")
}

// endsWithOther reports whether a file has a last byte, which is none of some.
func endsWithOther(path, ends string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer func() { _ = file.Close() }() // it was only read
	info, err := file.Stat()
	if err != nil {
		return false
	}
	tail := make([]byte, min(info.Size(), 2))
	_, err = file.ReadAt(tail, info.Size()-int64(len(tail)))
	tail = bytes.TrimSuffix(tail, []byte{0}) // the second half of a character in UTF-16
	return err == nil && len(tail) > 0 && strings.IndexByte(ends, tail[len(tail)-1]) < 0
}
