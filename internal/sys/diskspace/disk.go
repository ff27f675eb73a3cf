package diskspace

import "fmt"

// Disk is the size and the free space of a disk, in bytes. The zero value means that they are not known.
type Disk struct {
	Free uint64 `json:"free"` // for processes without special rights
	Size uint64 `json:"size"`
}

// A disk is low or full when less than this part of it is free, or less than this many bytes, whichever is smaller.
const (
	lowPart, lowBytes   = 10, 2 << 30
	fullPart, fullBytes = 50, 200 << 20
)

// Low reports whether the disk will soon be full.
func (d Disk) Low() bool { return d.Size > 0 && d.Free < min(d.Size/lowPart, lowBytes) }

// Full reports whether there is too little space to start anything.
func (d Disk) Full() bool { return d.Size > 0 && d.Free < min(d.Size/fullPart, fullBytes) }

// String returns how much is free, such as "1.5 GB of 64.0 GB".
func (d Disk) String() string {
	if d.Size == 0 {
		return "not known"
	}
	return bytes(d.Free) + " of " + bytes(d.Size)
}

func bytes(n uint64) string {
	size, unit := float64(n), 0
	for size >= 1000 && unit < 4 {
		size /= 1000
		unit++
	}
	if unit == 0 {
		return fmt.Sprintf("%d B", n)
	}
	return fmt.Sprintf("%.1f %s", size, []string{"", "kB", "MB", "GB", "TB"}[unit])
}
