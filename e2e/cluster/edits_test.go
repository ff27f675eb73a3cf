package cluster

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestStateFollowsAnEditedTopology: an upgrade moves state between the components of two workers, a rollback moves it back, and a version that
// would misread it is refused while the old one runs.
func TestStateFollowsAnEditedTopology(t *testing.T) {
	t.Parallel()
	b := newBalance(t, 1)
	version := func(name string, args ...string) []string {
		return append(args, "../testdata/topology/payments.py", "--", b.dir, name)
	}
	var want []string
	pay := func(count int) {
		t.Helper()
		for user := range 8 {
			b.book(fmt.Sprintf(`{"user":%d,"shop":%d}`, user, user%2))
			want = append(want, fmt.Sprintf("[%d,%d]", user, count))
		}
		var got []string
		b.Until("the sink has written all counts", func() bool {
			text, _ := os.ReadFile(filepath.Join(b.dir, "out"))
			got = strings.Fields(string(text))
			return len(got) >= len(want)
		})
		if slices.Sort(want); !slices.Equal(slices.Sorted(slices.Values(got)), want) {
			t.Fatalf("the sink has written %s, want %s", got, want)
		}
	}
	b.Must(version("first", "submit")...)
	pay(1)

	b.Must("view", "users", "payments/pay.count_n")
	expect(t, b.says(version("edited", "upgrade", "payments", "--dry-run")...), "gstorm view users payments/sales.count_n_2")
	plan := strings.Join(strings.Fields(b.Must(version("edited", "upgrade", "payments", "--dry-run")...)), " ")
	expect(t, plan, "sales moved", "sales.count_n new", "sales.count_n_2 moved 8 32 was pay.count_n")
	expect(t, b.Must(version("edited", "upgrade", "payments", "--trial", "0s")...), "was pay.count_n")
	pay(2)

	running := b.Status("payments").Version
	for _, flags := range [][]string{{"--dry-run"}, nil} {
		expect(t, fails(b.Cluster, 1, version("by_shop", append([]string{"upgrade", "payments"}, flags...)...)...), "--reset-state sales.count_n_2")
	}
	if now := b.Status("payments").Version; now != running {
		t.Errorf("version %d runs after the refusal, and not %d", now, running)
	}

	b.Must("rollback", "payments")
	pay(3)
	b.Must(version("edited", "upgrade", "payments", "--trial", "0s", "--reset-state", "pay.count_n")...)
	pay(1)
	b.Must(version("first", "upgrade", "payments", "--trial", "0s")...)
	pay(2)
	b.Must("rollback", "payments") // to the version with the flag, which is not applied again
	pay(3)
}
