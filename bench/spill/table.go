package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"os"
	"slices"

	"github.com/gstorm/gstorm/bench/internal/figures"
	"github.com/gstorm/gstorm/internal/observe/stats"
)

// measurement has the figures of one phase.
type measurement struct {
	Phase   string  `json:"phase"`
	Tuples  uint64  `json:"tuples"`
	Seconds float64 `json:"seconds"`
	CPU     float64 `json:"cpu_seconds"`
	Peak    float64 `json:"peak_mb"`
}

// print writes a line for people, or with -json one for printTable.
func (m measurement) print() {
	if *asJSON {
		line, _ := json.Marshal(m) // its numbers are finite
		fmt.Println(string(line))
		return
	}
	fmt.Printf("%s: %d tuples, %.1f s, %.1f s of CPU time, peak RSS %.0f MB\n", m.Phase, m.Tuples, m.Seconds, m.CPU, m.Peak)
}

// printTable writes the medians of a file of measurements as Markdown.
func printTable(file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	var phases []string
	rounds := map[string][]measurement{}
	for line := range bytes.Lines(text) {
		var m measurement
		if err := json.Unmarshal(line, &m); err != nil {
			return fmt.Errorf("%s: %w", file, err)
		}
		if !slices.Contains(phases, m.Phase) {
			phases = append(phases, m.Phase)
		}
		rounds[m.Phase] = append(rounds[m.Phase], m)
	}
	if phases == nil {
		return fmt.Errorf("%s has no measurements", file)
	}
	fmt.Printf("The median of %s.\n\n", stats.Quantity(len(rounds[phases[0]]), "round"))
	fmt.Print("| phase | tuples | wall time, s | CPU time, s | peak memory, MB |\n|---|---:|---:|---:|---:|\n")
	for _, phase := range phases {
		median := func(of func(measurement) float64) string {
			var values []float64
			for _, m := range rounds[phase] {
				values = append(values, of(m))
			}
			return figures.Number(figures.Median(values))
		}
		fmt.Printf("| %s | %s | %s | %s | %s |\n", phase, median(func(m measurement) float64 { return float64(m.Tuples) }),
			median(func(m measurement) float64 { return m.Seconds }), median(func(m measurement) float64 { return m.CPU }), median(func(m measurement) float64 { return m.Peak }))
	}
	return nil
}
