package agent

import (
	"bytes"
	"context"
	"log/slog"
	"net"
	"path/filepath"
	"testing"
	"time"

	"github.com/gstorm/gstorm/cluster/api"
	"github.com/gstorm/gstorm/cluster/identity"
)

// TestTheKeyOfSecretsChanges checks that secrets no longer need the old key once an agent leads whose first key is the new one.
// The secrets keep their values and the times when they were set.
func TestTheKeyOfSecretsChanges(t *testing.T) {
	old, next := bytes.Repeat([]byte{1}, 32), bytes.Repeat([]byte{2}, 32)
	data := filepath.Join(t.TempDir(), "data")
	// lead runs an agent with these keys until it leads and do returns true.
	lead := func(keys [][]byte, do func(a *Agent) bool) {
		t.Helper()
		listener, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		a, err := New(Options{
			Data: data, Listen: listener, Gossip: "127.0.0.1:0", Cluster: "test", Name: "one", Version: "test", Worker: []string{"false"},
			Logger: slog.New(slog.NewTextHandler(t.Output(), nil)), Bootstrap: true, Security: Security{Keys: keys},
		})
		if err != nil {
			t.Fatal(err)
		}
		ctx, stop := context.WithCancel(t.Context())
		ended := make(chan error, 1)
		go func() { ended <- a.Run(ctx) }()
		for limit := time.After(time.Minute); !do(a); {
			_, changed := a.member.Consensus.State()
			select {
			case <-changed:
			case <-time.After(100 * time.Millisecond): // the state doesn't say whether the agent leads
			case <-limit:
				t.Fatal("it does not come about")
			}
		}
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	}
	lead([][]byte{old}, func(a *Agent) bool {
		return a.member.Leader.SetSecret(t.Context(), "DB", api.SecretValue{Value: "hunter2", By: "alice"}) == nil
	})
	vault, err := identity.NewVault([][]byte{next})
	if err != nil {
		t.Fatal(err)
	}
	lead([][]byte{next, old}, func(a *Agent) bool {
		state, _ := a.member.Consensus.State()
		s := state.Secrets["DB"]
		if s == nil || !vault.Current(s.Sealed) {
			return false
		}
		if value, err := vault.Open("DB", s.Sealed); err != nil || value != "hunter2" || s.By != "alice" || s.Revision == state.Revision {
			t.Errorf("%q, %v, %+v", value, err, s)
		}
		return true
	})
}
