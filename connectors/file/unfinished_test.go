package file

import (
	"os"
	"testing"
	"time"
)

func TestAFollowedJSONObjectNeedsNoLineBreak(t *testing.T) {
	followWith(t, "json_lines", map[string]string{"a.log": `{"id":"1"}`}, map[string]any{"fields": []any{"id"}}, func(f *follower) {
		f.has("1")
		add(t, f.path("a.log"), "\n"+`{"id":"2"`)
		f.has()
		add(t, f.path("a.log"), "\n")
		f.has()
		add(t, f.path("a.log"), "}")
		f.has("2")
	})
}

func TestAFinishedFileNeedsNoLineBreak(t *testing.T) {
	files := map[string]string{"a.log": "1\n2", "b.log": "only"}
	follow(t, files, map[string]any{"finished_after": 90}, func(f *follower) {
		for name, age := range map[string]time.Duration{"a.log": 10 * time.Second, "b.log": 0} { // the clock is virtual
			if err := os.Chtimes(f.path(name), time.Time{}, time.Now().Add(-age)); err != nil {
				f.Fatal(err)
			}
		}
		f.pass(75 * time.Second)
		f.has("1")
		f.pass(5 * time.Second)
		f.has("2")
		f.pass(10 * time.Second)
		f.has("only")
	})
}
