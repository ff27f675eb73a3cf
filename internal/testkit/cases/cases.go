// Package cases decides what go test -short leaves out.
package cases

import (
	"runtime/debug"
	"slices"
	"testing"
)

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

// Heavy leaves a test that computes much out of go test -short -race, where it would take ten times as long. The gate runs
// it without the race detector. make test-all runs the test with it.
func Heavy(t testing.TB) {
	t.Helper()
	build, known := debug.ReadBuildInfo()
	if testing.Short() && known && slices.Contains(build.Settings, debug.BuildSetting{Key: "-race", Value: "true"}) {
		t.Skip("it computes too much for -short with the race detector")
	}
}
