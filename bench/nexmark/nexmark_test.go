package main

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

const root = "../.."

func TestGstormAgreesWithDuckDB(t *testing.T) {
	data := t.TempDir()
	program, err := programtest.Gstorm()
	if err != nil {
		t.Fatal(err)
	}
	if err := prepare(data, 12_000, 1, false); err != nil { // more than one window
		t.Fatal(err)
	}
	reference, err := startDuckDB(t.Context(), root, data)
	if err != nil {
		t.Fatal(err)
	}
	defer reference.Close()
	// Without its last line, each output is wrong. That shows that there are rows, and that the comparison notices.
	check := func(q *query, files []string) error {
		if err := reference.compare(q, files); err != nil {
			return err
		}
		text, err := os.ReadFile(files[0])
		if err != nil {
			return err
		}
		if err := os.WriteFile(files[0], text[:bytes.LastIndexByte(bytes.TrimSpace(text), '\n')+1], 0o666); err != nil {
			return err
		}
		if err := reference.compare(q, files); err == nil || !strings.Contains(err.Error(), "missing rows: 1,") {
			t.Errorf("%s without its last line: %v", q.name, err)
		}
		return nil
	}
	for _, q := range queries {
		if c, err := reference.run(&q); err != nil {
			t.Fatal(q.name, c, err)
		}
		if _, err := gstormEngine(t.Context(), program, data).measure(&q, data, check); err != nil {
			t.Error(err)
		}
	}
}

func TestTableHasRatiosOfTheBestSettings(t *testing.T) {
	r := newReport(options{queries: queries[:2], parallelisms: []int{1, 2}})
	r.Rounds = []round{{Costs: map[string]map[string]cost{
		"q0": {gstorm: {1, 1, 50}, "Flink 1": {8, 8, 900}, "Flink 2": {9, 5, 990}, duckdb: {0.5, 0.5, 70}},
		"q1": {gstorm: {2, 1, 60}, "Flink 1": {4, 5, 900}, duckdb: {1, 1, 70}},
	}}}
	for _, want := range []string{
		"| q0, copy | 1 | 50 | 8 | 5 | 18 | 0.5 |",
		"- Flink / gstorm, CPU time: the geometric mean of each round is 4. The weakest query is q1 with 2.\n",
	} {
		if !strings.Contains(r.table(), want) {
			t.Errorf("no %q in\n%s", want, r.table())
		}
	}
	delete(r.Rounds[0].Costs["q1"], gstorm)
	if want := "| geometric mean | **failed** |"; !strings.Contains(r.table(), want) {
		t.Errorf("no %q in\n%s", want, r.table())
	}
}
