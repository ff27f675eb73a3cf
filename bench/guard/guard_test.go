package main

import (
	"os"
	"strings"
	"testing"
)

func TestOnlyClearChangesFail(t *testing.T) {
	const objects = rubyObjects + "3.1"
	before := costs{allocations: 10, objects: 20}
	for name, c := range map[string]struct {
		now  costs
		want string
	}{
		"noise":               {costs{allocations: 11, objects: 19}, ""},
		"growth":              {costs{allocations: 10, objects: 25}, objects + ": 25, recorded: 20"},
		"one more object":     {costs{allocations: 10, objects: 21}, objects + ": 21, recorded: 20"},
		"an unrecorded gain":  {costs{allocations: 5, objects: 20}, allocations + ": 5, recorded: 10"},
		"a probe that failed": {costs{allocations: 10}, objects + ": none, recorded: 20"},
		"another Ruby":        {costs{allocations: 10, rubyObjects + "3.4": 40}, ""},
	} {
		if got := strings.Join(changed(before, c.now), "; "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestTheWordCountIsThatOfTheReadme(t *testing.T) {
	readme, err := os.ReadFile("../../README.md")
	if err != nil {
		t.Fatal(err)
	}
	if job, err := files.ReadFile("testdata/word_count.rb"); err != nil || !strings.Contains(string(readme), string(job)) {
		t.Errorf("README has another word count: %v", err)
	}
}
