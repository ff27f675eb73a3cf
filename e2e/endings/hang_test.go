package endings

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// A handler that blocks the library's threads can't answer heartbeats. In the first call, that must not pass for a slow start.
func TestAFirstCallThatHangsIsEndedByTheLimitOfCalls(t *testing.T) {
	gstorm, err := program()
	if err != nil {
		t.Fatal(err)
	}
	for file, function := range map[string]string{
		"f.py":  "import re\ndef f(text): return len(re.findall(r'^(a+)+$', text))\n",
		"f.mjs": "export function f(text) { while (text.length > 1); return 1; }\n",
	} {
		t.Run(file, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			for name, text := range map[string]string{
				file: function, "in.json": `{"text": "` + strings.Repeat("a", 99) + `!"}` + strings.Repeat("\n"+`{"text": "a"}`, 2),
				"job.sql": "CREATE FUNCTION f RETURNS INT AS '" + file + ":f'; SELECT f(text) FROM 'in.json';",
			} {
				if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute)
			defer cancel()
			run := exec.CommandContext(ctx, gstorm, "run", "job.sql", "--state", "state",
				"--set", "topology.subprocess.timeout.secs=1", "--set", "gstorm.retry.max=1", "--set", "gstorm.start.timeout.secs=3600")
			run.Dir, run.Env = dir, append(os.Environ(), "XDG_STATE_HOME="+dir)
			if said, _ := run.CombinedOutput(); ctx.Err() != nil || !strings.Contains(string(said), "hung") {
				t.Errorf("%v; it has said:\n%s", ctx.Err(), said)
			}
		})
	}
}
