package codec

import (
	"bufio"
	"bytes"
	"compress/bzip2"
	"compress/gzip"
	"errors"
	"io"
	"regexp"

	"github.com/klauspost/compress/zstd"
	"github.com/ulikunitz/xz"
)

// The first bytes of compressed files.
var (
	gzipMagic = []byte{0x1F, 0x8B}
	zstdMagic = []byte{0x28, 0xB5, 0x2F, 0xFD}
	xzMagic   = []byte{0xFD, '7', 'z', 'X'}
	// bzip2Magic includes the mark of the first block or of the end, because a text can begin with BZh.
	bzip2Magic = regexp.MustCompile(`^BZh[1-9](?:1AY&SY|\x17rE8P)`)
)

// maxWindow is how much of the text a file in zstd format can refer back to. It is the limit of the zstd command, too.
const maxWindow = 128 << 20

// Decompress returns the text of a file that may be in gzip, zstd, xz or bzip2 format. Its first bytes decide that, not its name.
func Decompress(from io.Reader) (text io.Reader, compressed bool, err error) {
	buffered := bufio.NewReader(from)
	first, err := buffered.Peek(len(zstdMagic))
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, false, err
	}
	switch {
	case bytes.HasPrefix(first, gzipMagic):
		text, err = gzip.NewReader(buffered)
		return text, true, err
	case bytes.Equal(first, zstdMagic):
		text, err = zstd.NewReader(buffered, zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(maxWindow)) // without goroutines, so it needs no Close
		return text, true, err
	case bytes.Equal(first, xzMagic):
		text, err = newXZReader(buffered)
		return text, true, err
	case bytes.HasPrefix(first, []byte("BZh")):
		if longer, _ := buffered.Peek(len("BZh91AY&SY")); bzip2Magic.Match(longer) { // reading reports an error
			return bzip2.NewReader(buffered), true, nil
		}
	}
	return buffered, false, nil
}

// xzReader reads a file in xz format. The library takes a file that is cut before the header of a block for a complete one.
type xzReader struct {
	*xz.Reader
	file *lastBytes
}

func newXZReader(from io.Reader) (io.Reader, error) {
	file := &lastBytes{Reader: from}
	text, err := xz.NewReader(bufio.NewReader(file)) // it reads single bytes
	return xzReader{text, file}, err
}

// Read implements io.Reader.
func (r xzReader) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if hasFooter := r.file.last == [2]byte{'Y', 'Z'}; errors.Is(err, io.EOF) && !hasFooter {
		err = io.ErrUnexpectedEOF
	}
	return n, err
}

// lastBytes notes the last two bytes that were read before any padding with zeros.
type lastBytes struct {
	io.Reader
	last [2]byte
}

// Read implements io.Reader.
func (r *lastBytes) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	read := bytes.TrimRight(p[:n], "\x00")
	for _, b := range read[max(0, len(read)-2):] {
		r.last = [2]byte{r.last[1], b}
	}
	return n, err
}
