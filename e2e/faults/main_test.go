// Package faults tests that nothing is lost while components misbehave or are killed.
package faults

import (
	"testing"

	"github.com/gstorm/gstorm/e2e/internal/harness"
)

func TestMain(m *testing.M) {
	harness.SetParallel()
	m.Run()
}
