package memlimit

import "testing"

func TestOnlyABusyCollectorGetsMoreMemory(t *testing.T) {
	const mb = 1 << 20
	for name, c := range map[string]struct {
		percent            int
		cores, live, extra float64
		want               int
	}{
		"idle":                {100, 0.01, 50 * mb, 512 * mb, 100},
		"busy":                {100, 0.0625, 50 * mb, 512 * mb, 125},
		"very busy":           {200, 0.9, 50 * mb, 512 * mb, 300},
		"idle again":          {200, 0, 50 * mb, 512 * mb, 100},
		"a large state":       {100, 0.9, 5120 * mb, 512 * mb, 110},
		"a small container":   {100, 0.9, 80 * mb, 8 * mb, 110},
		"memory is not known": {100, 0.9, 0, 0, 100},
	} {
		if got := nextPercent(c.percent, c.cores, c.live, c.extra); got != c.want {
			t.Errorf("%s: GOGC is %d, not %d", name, got, c.want)
		}
	}
}
