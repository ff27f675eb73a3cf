//go:build !linux && !darwin

package diskspace

// Free returns false, because the free space is not known on this system.
func Free(string) (bytes uint64, known bool) { return 0, false }

// Of returns the zero value, because the space is not known on this system.
func Of(string) Disk { return Disk{} }
