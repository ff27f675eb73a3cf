package transfer

import (
	"encoding/binary"
	"fmt"
	"io"
	"slices"
	"sync"

	"github.com/klauspost/compress/s2"
)

// After the greeting, the worker that sends tuples writes frames to the link's connection:
//
//	the kind: tuples, updates, times or a text, and whether the frame is compressed   1 byte
//	the number of bytes that follow                                    4 bytes, big endian
//	a batch (AppendBatch), updates (AppendUpdates), times (AppendTimes), or what Tell was given
//
// The worker that receives them writes news:
//
//	received: number of frames received since the link began   1 byte and a uvarint
//	full:     a task whose queue is full                       the same
//	roomy:    a task whose queue has room again                the same
const (
	tuplesFrame byte = iota + 1
	updatesFrame
	receivedNews
	fullNews
	roomyNews
	timesFrame
	textFrame
	postFrame // see Network.Post

	compressedFlag byte = 0x80
)

const (
	headerBytes = 5
	// maxFrame limits the size of a frame, so that invalid data cannot fill the memory.
	maxFrame = 1 << 30
	// compressFrom is the size from which frames are compressed. Smaller ones take less time on a network than compression does.
	compressFrom = 32 << 10
)

// frames keeps the memory of received frames, because a link makes many of similar size.
var frames = sync.Pool{New: func() any { b := make([]byte, 0, 8<<10); return &b }}

// maxKeptFrame limits the size of memory that is kept.
const maxKeptFrame = 2 << 20

// newFrame returns an empty frame, to which the content is appended.
func newFrame() []byte {
	f := *frames.Get().(*[]byte)
	return append(f[:0], make([]byte, headerBytes)...)
}

func freeFrame(f []byte) {
	if cap(f) <= maxKeptFrame {
		frames.Put(&f)
	}
}

// sealFrame fills in the header of a frame and compresses the content if that saves enough.
func sealFrame(f []byte, kind byte) []byte {
	if len(f) >= compressFrom {
		packed := newFrame()
		packed = slices.Grow(packed, s2.MaxEncodedLen(len(f)-headerBytes))
		packed = packed[:cap(packed)]
		small := s2.Encode(packed[headerBytes:], f[headerBytes:]) //nolint:staticcheck // workers of released versions read S2
		if len(small) < len(f)*7/8 {
			freeFrame(f)
			f, kind = packed[:headerBytes+len(small)], kind|compressedFlag
		} else {
			freeFrame(packed)
		}
	}
	return withHeader(f, kind)
}

// withHeader fills in the header of a frame.
func withHeader(f []byte, kind byte) []byte {
	f[0] = kind
	binary.BigEndian.PutUint32(f[1:], uint32(len(f)-headerBytes))
	return f
}

// readFrame reads a frame, which may be compressed. The body belongs to the caller.
func readFrame(r io.Reader) (kind byte, body []byte, err error) {
	var header [headerBytes]byte
	if _, err := io.ReadFull(r, header[:]); err != nil {
		return 0, nil, err
	}
	n := binary.BigEndian.Uint32(header[1:])
	if n > maxFrame {
		return 0, nil, fmt.Errorf("%w: a frame of %d bytes", ErrMalformed, n)
	}
	body, err = readBody(r, int(n))
	return header[0], body, err
}

// bodyAtOnce limits the memory that is allocated for a frame before its content arrives.
const bodyAtOnce = 32 << 20

func readBody(r io.Reader, n int) (body []byte, err error) {
	body = make([]byte, min(n, bodyAtOnce))
	_, err = io.ReadFull(r, body)
	for len(body) < n && err == nil {
		from := len(body)
		body = append(body, make([]byte, min(n-from, max(from, bodyAtOnce)))...)
		_, err = io.ReadFull(r, body[from:])
	}
	return body, err
}

// openFrame decompresses a frame's body if necessary.
func openFrame(kind byte, body []byte) (byte, []byte, error) {
	if kind&compressedFlag == 0 {
		return kind, body, nil
	}
	n, err := s2.DecodedLen(body)
	if err == nil && n > maxFrame {
		err = fmt.Errorf("it would be of %d bytes", n)
	}
	if err == nil {
		body, err = s2.Decode(nil, body)
	}
	if err != nil {
		return 0, nil, fmt.Errorf("%w: a compressed frame: %w", ErrMalformed, err)
	}
	return kind &^ compressedFlag, body, nil
}
