// Package cluster tests clusters of real agents: membership, security, changes of topologies, state, backups and recovery.
package cluster

import (
	"testing"

	"github.com/gstorm/gstorm/e2e/internal/harness"
)

func TestMain(m *testing.M) {
	harness.SetParallel()
	m.Run()
}
