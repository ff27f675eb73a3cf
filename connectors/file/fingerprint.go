package file

import (
	"bytes"
	"errors"
	"hash/crc32"
	"io"
	"math"
	"os"

	"github.com/gstorm/gstorm/connectors/codec"
)

// fingerprintBytes is how many bytes each checksum of a fingerprint covers, at most.
const fingerprintBytes = 1 << 10

// fingerprint identifies a prefix of a file's content, after decompression. It grows with what was read, so it also tells files
// apart that begin alike.
type fingerprint struct {
	Length int64  `json:"length"`
	First  uint32 `json:"first"` // checksum of the first bytes of the prefix
	Last   uint32 `json:"last"`  // checksum of its last bytes
	head   []byte // the first bytes; nil after a restart
}

// strong reports whether the prefix is too long to occur in another file by chance.
func (p fingerprint) strong() bool { return p.Length >= fingerprintBytes }

// in reports whether a file begins with the prefix.
func (p fingerprint) in(file readable, compressed bool) (bool, error) {
	found, err := fingerprintOf(file, compressed, p.Length)
	return found.Length == p.Length && found.First == p.First && found.Last == p.Last, err
}

// extends reports whether a shorter prefix has the same first bytes.
func (p fingerprint) extends(shorter fingerprint) bool {
	return shorter.Length < p.Length && (shorter.First == p.First || p.head != nil && bytes.HasPrefix(p.head, shorter.head))
}

// fingerprintOf returns the fingerprint of up to length bytes of a file. Of a damaged compressed file, it covers the readable part.
func fingerprintOf(file readable, compressed bool, length int64) (fingerprint, error) {
	c := content{file: file}
	if !compressed {
		info, err := file.Stat()
		if err == nil {
			_, err = c.Seek(min(length, info.Size()), io.SeekStart)
		}
		return c.fingerprint(), err
	}
	var err error
	if c.decompressed, _, err = codec.Decompress(io.NewSectionReader(file, 0, math.MaxInt64)); err == nil {
		_, err = io.CopyN(io.Discard, &c, length)
	}
	if !errors.As(err, new(*os.PathError)) {
		err = nil
	}
	return c.fingerprint(), err
}

// readable is a file that is open.
type readable interface {
	io.ReaderAt
	Stat() (os.FileInfo, error)
}

// content reads a followed file and keeps its fingerprint. It never returns bytes that were written after a truncation.
type content struct {
	file         readable
	decompressed io.Reader   // nil: the file is not compressed
	known        fingerprint // from before the file was opened
	offset       int64
	head, last   []byte
	truncated    bool
}

// fingerprint returns the fingerprint of all that is known of the file.
func (c *content) fingerprint() fingerprint {
	if c.known.Length > c.offset {
		return c.known
	}
	return fingerprint{c.offset, crc32.ChecksumIEEE(c.head), crc32.ChecksumIEEE(c.last), c.head}
}

// verify sets truncated if an uncompressed file no longer has what was read of it.
func (c *content) verify() error {
	if c.truncated || c.decompressed != nil {
		return nil
	}
	intact, err := c.fingerprint().in(c.file, false)
	c.truncated = !intact && err == nil
	return err
}

// Read implements io.Reader. After a truncation it returns io.EOF.
func (c *content) Read(p []byte) (n int, err error) {
	if c.decompressed != nil {
		n, err = c.decompressed.Read(p)
	} else if n, err = c.file.ReadAt(p, c.offset); n > 0 {
		if err = c.verify(); err != nil { // after reading, because the file can be truncated at any time
			return 0, err
		}
	}
	if c.truncated {
		return 0, io.EOF
	}
	c.offset += int64(n)
	c.head = append(c.head, p[:min(n, fingerprintBytes-len(c.head))]...)
	c.last = append(c.last, p[max(0, n-fingerprintBytes):n]...)
	c.last = c.last[:copy(c.last, c.last[max(0, len(c.last)-fingerprintBytes):])]
	return n, err
}

// Seek implements io.Seeker for an uncompressed file. The offset is always relative to the start.
func (c *content) Seek(offset int64, _ int) (int64, error) {
	size := min(offset, fingerprintBytes)
	c.offset, c.head, c.last = offset, make([]byte, size), make([]byte, size)
	_, err := c.file.ReadAt(c.head, 0)
	if err == nil {
		_, err = c.file.ReadAt(c.last, offset-size)
	}
	if errors.Is(err, io.EOF) {
		c.truncated, err = true, nil
	}
	return offset, err
}
