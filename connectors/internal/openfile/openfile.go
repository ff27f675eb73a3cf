// Package openfile tells whether a file is still being written.
package openfile
