//go:build linux || darwin

package diskspace

import "golang.org/x/sys/unix"

// Free returns how many bytes a process without special rights can still write to the disk of a folder. It returns false if that
// is not known.
func Free(folder string) (bytes uint64, known bool) {
	d := Of(folder)
	return d.Free, d.Size > 0
}

// Of returns the size and the free space of the disk of a folder.
func Of(folder string) Disk {
	var s unix.Statfs_t
	if err := unix.Statfs(folder, &s); err != nil || s.Bsize <= 0 {
		return Disk{}
	}
	return Disk{Free: s.Bavail * uint64(s.Bsize), Size: s.Blocks * uint64(s.Bsize)}
}
