// Package atstart calls gcfloor.Set before most packages are initialized. They allocate 7 MB, and the three garbage collections
// that this would cause are a third of the CPU time of a start.
//
// Go initializes a package as soon as its imports are initialized, in the order of the paths. So this one must import next to nothing.
package atstart

import "github.com/gstorm/gstorm/internal/sys/gcfloor"

func init() { gcfloor.Set(gcfloor.Host) }
