// Package cases decides what go test -short leaves out.
package cases

import "testing"

// Of returns how many of n cases a test tries: all, or with -short a fifth, as rapid does, and at least one.
func Of[N int | uint64](n N) N {
	if testing.Short() {
		return min(n, max(n/5, 1))
	}
	return n
}

// Slow leaves a test out of go test -short, which make test and the gate run. make test-all runs it.
func Slow(t testing.TB, takes string) {
	t.Helper()
	if testing.Short() {
		t.Skipf("it takes %s, too long for -short", takes)
	}
}
