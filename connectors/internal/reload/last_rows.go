package reload

import (
	"hash/crc32"
	"slices"
)

// lastRows has checksums of the keys of a load's last rows, the very last one first; 0: there are fewer rows. An export that breaks off
// lacks them all, however few rows it has lost. It is pure.
type lastRows [2]uint32

// add takes the next key, and returns its checksum.
func (l *lastRows) add(key []byte) uint32 {
	copy(l[1:], l[:])
	l[0] = crc32.ChecksumIEEE(key) | 1
	return l[0]
}

func (l *lastRows) has(checksum uint32) bool { return slices.Contains(l[:], checksum) }

func (l *lastRows) isFull() bool { return !l.has(0) }
