//go:build !linux

package openfile

// HasWriter returns false, because only Linux tells whether a file is open for writing.
func HasWriter(string) bool { return false }
