//go:build !linux

package openfile

// Writer knows nothing, because only Linux tells whether a file is open for writing.
func Writer(string) (has, isKnown bool) { return false, false }
