package child

import (
	"cmp"
	"fmt"
	"io"
	"strings"

	"github.com/gstorm/gstorm/multilang"
	"github.com/gstorm/gstorm/multilang/msgpack"
)

// Wire is the encoding of messages on the pipes of a child. It is not negotiated, so both sides must be configured alike.
type Wire uint8

// The encodings.
const (
	JSON        Wire = iota // Storm's frames
	MessagePack             // what pystorm and streamparse can speak instead
)

// serializerKey is the configuration key of the wire, for messages.
const serializerKey = "gstorm.serializer"

// newReader returns a reader for the messages on a child's stdout.
func newReader(out io.Reader, s *Spec, onNoise func(line []byte)) *multilang.Reader {
	o := multilang.ReaderOptions{MaxFrame: cmp.Or(s.MaxFrame, DefaultMaxFrame), OnNoise: onNoise}
	if s.Wire == MessagePack {
		out = msgpack.NewReader(out, o)
	}
	return multilang.NewReader(out, o)
}

// packer converts frames to the encoding of a wire. The zero packer leaves them unchanged.
type packer struct {
	encoder *msgpack.Encoder
	packed  []byte
}

func newPacker(w Wire) packer {
	if w == MessagePack {
		return packer{encoder: msgpack.NewEncoder()}
	}
	return packer{}
}

// pack returns the converted frames, which are valid until the next call.
func (k *packer) pack(frames []byte) ([]byte, error) {
	if k.encoder == nil {
		return frames, nil
	}
	packed, err := k.encoder.Append(k.packed[:0], frames)
	k.packed = packed
	return packed, err
}

// wireHint returns advice for a child that failed in its handshake, if it seems to use another wire; otherwise "".
func wireHint(d *Death, s *Spec, noise []string) string {
	if s.Wire == MessagePack {
		return fmt.Sprintf("%s (or topology.multilang.serializer) has it spoken to in MessagePack: does it speak that? "+
			`pystorm does with Component(serializer="msgpack"), streamparse_run with -s msgpack, and both need Python's msgpack`, serializerKey)
	}
	stderr := strings.Join(d.StderrTail, "\n")
	packed := len(noise) > 0 && msgpack.LooksPacked(noise[0])
	// pystorm reads the { of JSON as the number 123 in MessagePack, and only reports that it expected something else
	if packed || strings.Contains(stderr, "in read_handshake") && strings.Contains(stderr, "'int' object") {
		return fmt.Sprintf("it seems to speak MessagePack: set %s to msgpack for it, or let it speak JSON", serializerKey)
	}
	return ""
}
