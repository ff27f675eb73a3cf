package value

import (
	"encoding/binary"
	"math/bits"
)

// encoding/binary takes a step for each byte of a varint, and a timestamp has eight. These functions take them all at once.

// continuationBits has the bit of each byte that says that another one follows.
const continuationBits = 0x8080808080808080

// appendVarint is binary.AppendVarint.
func appendVarint(dst []byte, n int64) []byte {
	w := uint64(n<<1 ^ n>>63)
	if hasEightBytes := w>>49 != 0 && w>>56 == 0; !hasEightBytes {
		return binary.AppendUvarint(dst, w)
	}
	w = w&0xfffffff | w>>28<<32
	w = w&0x00003fff00003fff | w&0x0fffc0000fffc000<<2
	w = w&0x007f007f007f007f | w&0x3f803f803f803f80<<1
	return binary.LittleEndian.AppendUint64(dst, w|continuationBits>>8)
}

// varint is binary.Varint.
func varint(text []byte) (n int64, size int) {
	if len(text) < 8 {
		return binary.Varint(text)
	}
	w := binary.LittleEndian.Uint64(text)
	ends := ^w & continuationBits
	if ends == 0 {
		return binary.Varint(text)
	}
	return varintOf(w & (ends ^ (ends - 1))), bits.TrailingZeros64(ends)/8 + 1
}

// varintOf decodes a varint of at most eight bytes from a little-endian word, whose other bytes are zero.
func varintOf(w uint64) int64 {
	w = w&0x007f007f007f007f | w&0x7f007f007f007f00>>1
	w = w&0x00003fff00003fff | w&0x3fff00003fff0000>>2
	return zigzag(w&0xfffffff | w>>32<<28)
}

// zigzag returns the signed number that a varint stands for.
func zigzag(w uint64) int64 { return int64(w>>1) ^ -int64(w&1) }
