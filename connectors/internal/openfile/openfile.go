// Package openfile tells whether a file is still being written, or its writer was interrupted.
package openfile

// HasWriter reports whether a process is known to have a file open for writing.
func HasWriter(path string) bool {
	has, _ := Writer(path)
	return has
}
