package main

import (
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

func TestAllSidesHaveTheSameTotals(t *testing.T) {
	program, err := programtest.Gstorm()
	if err != nil {
		t.Fatal(err)
	}
	directory := t.TempDir()
	expected, err := prepare(directory, 3000)
	if err != nil {
		t.Fatal(err)
	}
	for _, s := range sides {
		if _, err := s.run(t.Context(), program, directory, expected); err != nil {
			t.Errorf("%s: %v", s.about, err)
		}
	}
}

func TestWrongOutputsAreNoticed(t *testing.T) {
	const right = `{"user":"ann","window_start":"1970-01-01T00:01:00Z","total":3}` + "\n"
	for _, output := range []string{right, "", right + right, `{"user":"ann","window_start":"1970-01-01T00:01:00Z","total":4}`} {
		if err := (totals{{"ann", 60}: 3}).check(output); (err == nil) != (output == right) {
			t.Errorf("%q: %v", output, err)
		}
	}
}
