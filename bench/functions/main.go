// Command functions measures what a user's function costs: the same job as a flow, as a plain loop, and in SQL with and without the function.
// It fails if an output is wrong. See ../README.md.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/gstorm/gstorm/bench/internal/figures"
	"github.com/gstorm/gstorm/bench/internal/process"
)

var (
	events  = flag.Int("events", 1_000_000, "the number of orders")
	rounds  = flag.Int("rounds", 3, "how often each side runs")
	only    = flag.String("sides", "", "only those with these files, such as flow.py,loop.py")
	program = flag.String("gstorm", "", "measure this `PROGRAM` instead of building a release")
	write   = flag.String("write", "", "only write the orders and the files of the sides into `DIRECTORY`")
)

func main() {
	flag.Parse()
	if flag.NArg() > 0 || *events < 1 || *rounds < 1 {
		flag.Usage()
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := command(ctx); err != nil {
		fmt.Fprintln(os.Stderr, "functions:", err)
		os.Exit(1)
	}
}

func command(ctx context.Context) (err error) {
	if *write != "" {
		_, err := prepare(*write, *events)
		return err
	}
	chosen, err := choose(*only)
	if err != nil {
		return err
	}
	gstorm, err := process.Gstorm(ctx, *program, "bin/bench")
	if err != nil {
		return err
	}
	directory, err := os.MkdirTemp("", "gstorm-functions-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(directory)) }()
	expected, err := prepare(directory, *events)
	if err != nil {
		return err
	}
	costs := map[string][]cost{}
	for range *rounds {
		for _, s := range chosen {
			c, err := s.run(ctx, gstorm, directory, expected)
			if err != nil {
				return fmt.Errorf("%s: %w", s.about, err)
			}
			fmt.Fprintf(os.Stderr, "%-9s CPU/wall s: %.2f/%.2f\n", s.file, c.cpu, c.wall)
			costs[s.file] = append(costs[s.file], c)
		}
	}
	_, err = fmt.Printf("A job with a function, %d events, medians of rounds: %d.\n\n%s\n", *events, *rounds, table(chosen, costs))
	return err
}

func choose(files string) (chosen []side, err error) {
	if files == "" {
		return sides, nil
	}
	for file := range strings.SplitSeq(files, ",") {
		i := slices.IndexFunc(sides, func(s side) bool { return s.file == file })
		if i < 0 {
			return nil, fmt.Errorf("-sides: no side has the file %s", file)
		}
		chosen = append(chosen, sides[i])
	}
	return chosen, nil
}

// table returns the medians as Markdown. costs has those of each round, by the file of the side.
func table(chosen []side, costs map[string][]cost) string {
	var b strings.Builder
	b.WriteString("| side | CPU time, s | wall time, s | peak memory, MiB | ratio of CPU time |\n|---|---:|---:|---:|---|\n")
	median := func(values []float64) string { return figures.Number(figures.Median(values)) }
	for _, s := range chosen {
		var cpu, wall, peak, ratios []float64
		for round, c := range costs[s.file] {
			cpu, wall, peak = append(cpu, c.cpu), append(wall, c.wall), append(peak, c.peak)
			if other := costs[s.versus]; round < len(other) {
				ratios = append(ratios, c.cpu/other[round].cpu)
			}
		}
		ratio := ""
		if ratios != nil {
			ratio = "**" + median(ratios) + "** of " + s.versus
		}
		fmt.Fprintf(&b, "| %s, %s | %s | %s | %s | %s |\n", s.file, s.about, median(cpu), median(wall), median(peak), ratio)
	}
	return b.String()
}
