// Package diskspace returns how much space there is on a disk.
package diskspace
