package identity_test

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm/cluster/identity"
)

// TestALimitedTokenIsNoRole: older agents skip lines that begin with #, and programs that only know roles get none.
func TestALimitedTokenIsNoRole(t *testing.T) {
	secret, token, err := identity.NewLimitedToken("ci", []string{"operate"}, []string{"shop-*", "my words"}, time.Now().Add(time.Hour))
	file := filepath.Join(t.TempDir(), "tokens")
	if err != nil || identity.AddToken(file, token) != nil || !strings.HasPrefix(token.String(), "#!limited ci operate:shop-*,my%20words sha256:") {
		t.Fatalf("%v, %v", token, err)
	}
	tokens, err := identity.OpenTokens(file, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if who, err := tokens.Check(secret); err != nil || who.Role.Allows(identity.Read) {
		t.Errorf("%+v, %v", who, err)
	}
	for _, line := range []string{"#" + token.String(), "# " + token.String()} {
		if all, err := identity.ParseTokens(file, line); err != nil || len(all) > 0 {
			t.Errorf("%s: %v, %v", line, all, err)
		}
	}
	if _, err := identity.ParseTokens(file, strings.TrimPrefix(token.String(), "#!limited")); err == nil || !strings.Contains(err.Error(), "#!limited") {
		t.Errorf("without its mark: %v", err)
	}
}

func TestMistakesInGroupsHaveALine(t *testing.T) {
	file := filepath.Join(t.TempDir(), "groups")
	for _, line := range []string{"team", "team call", "team call:a views:b", "team call:a, b", "team call:a; views:b", "team admin:a"} {
		if err := os.WriteFile(file, []byte("urn:groups:sre admin\n"+line), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := identity.OpenGroups(file, slog.New(slog.DiscardHandler)); err == nil || !strings.Contains(err.Error(), "groups:2: ") {
			t.Errorf("%s: %v", line, err)
		}
	}
}
