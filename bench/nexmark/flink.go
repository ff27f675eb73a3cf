package main

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"github.com/gstorm/gstorm/bench/internal/process"
)

// flinkCluster is a JVM with a local cluster, which runs all queries of all rounds.
type flinkCluster struct {
	*server
	miniBatch bool
}

// startFlink installs Flink if it is missing, and compiles its program into the directory built.
func startFlink(ctx context.Context, built, scratch string, miniBatch bool) (*flinkCluster, error) {
	libraries, err := process.Output(ctx, ".", "scripts/setup-libraries", "flink")
	if err != nil {
		return nil, err
	}
	const sources = "bench/peers/flink/sql"
	classes, jars := filepath.Join(built, "flink-sql"), libraries+"/flink/lib/*"
	if _, err := process.Output(ctx, ".", "javac", "-nowarn", "-proc:none", "-cp", jars, "-d", classes, sources+"/FlinkSql.java", sources+"/UpsertJson.java"); err != nil {
		return nil, err
	}
	// The CPU time of the compiler's threads is subtracted, so they must not exit.
	s, err := startServer(ctx, "java", "-Xms1g", "-XX:MaxRAMPercentage=50", "-XX:-UseDynamicNumberOfCompilerThreads", "-Djava.io.tmpdir="+scratch,
		"--add-opens=java.base/java.lang=ALL-UNNAMED", "--add-opens=java.base/java.util=ALL-UNNAMED", "--add-opens=java.base/java.time=ALL-UNNAMED",
		"-cp", classes+":"+sources+":"+jars, "bench.FlinkSql")
	return &flinkCluster{s, miniBatch}, err
}

// engine returns Flink with a parallelism, on the events in the directory data. One subtask reads a whole file, so each gets a
// file with its share of the bids.
func (f *flinkCluster) engine(data string, parallelism int) (engine, error) {
	bids := filepath.Join(data, "bid.json")
	if parallelism > 1 {
		shares := filepath.Join(data, fmt.Sprint("bids-", parallelism))
		if err := deal(bids, shares, parallelism); err != nil {
			return engine{}, err
		}
		bids = shares
	}
	return engine{name: fmt.Sprintf("%s %d", flink, parallelism), run: func(q *query, directory string) (cost, []string, error) {
		statements := q.script(func(table string) string {
			switch {
			case table == "answer" && q.key != "":
				return jsonFiles(directory, "upsert-json")
			case table == "answer":
				return jsonFiles(directory, "json")
			case table == "bid":
				return jsonFiles(bids, "json")
			}
			return jsonFiles(filepath.Join(data, table+".json"), "json")
		})
		c, err := f.run(statements, parallelism, directory)
		if err != nil {
			return c, nil, err
		}
		// The names of a subtask's files differ only in the number at their end.
		files, err := filepath.Glob(filepath.Join(directory, "part-*"))
		slices.SortStableFunc(files, func(a, b string) int { return cmp.Compare(len(a), len(b)) })
		return c, files, err
	}}, nil
}

// run runs a job, whose checkpoints are below a directory.
func (f *flinkCluster) run(statements []string, parallelism int, directory string) (cost, error) {
	return f.ask(map[string]any{"statements": statements, "parallelism": parallelism, "mini_batch": f.miniBatch, "checkpoints": filepath.Join(directory, "checkpoints")})
}

// deal writes the lines of a file in turn into n files in a directory.
func deal(path, directory string, n int) (err error) {
	source, err := os.Open(path)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, source.Close()) }()
	if err := os.MkdirAll(directory, 0o777); err != nil {
		return err
	}
	var writers []*bufio.Writer
	for i := range n {
		file, failed := os.Create(filepath.Join(directory, fmt.Sprint(i, ".json")))
		if failed != nil {
			return failed
		}
		w := bufio.NewWriterSize(file, 1<<20)
		defer func() { err = errors.Join(err, w.Flush(), file.Sync(), file.Close()) }()
		writers = append(writers, w)
	}
	lines := bufio.NewScanner(source)
	for i := 0; lines.Scan(); i++ {
		if _, err := fmt.Fprintf(writers[i%n], "%s\n", lines.Bytes()); err != nil {
			return err
		}
	}
	return lines.Err()
}

// warmUp runs each query once, and then the first ones again until the CPU time of a pass falls by less than a twentieth.
func warmUp(engines []engine, chosen []query, scratch string, progress io.Writer) error {
	const repeated, mostPasses = 3, 6
	var before float64
	for pass := range mostPasses {
		var cpu float64
		for i := range chosen {
			c, err := engines[(i+pass*len(chosen))%len(engines)].measure(&chosen[i], scratch, func(*query, []string) error { return nil })
			if err != nil {
				return err
			}
			if i < repeated {
				cpu += c.CPU
			}
		}
		_, _ = fmt.Fprintf(progress, "warm-up of Flink, pass %d: %.2f s of CPU time for the first queries\n", pass+1, cpu)
		if pass > 0 && cpu > 0.95*before {
			break
		}
		before, chosen, engines = cpu, chosen[:min(repeated, len(chosen))], engines[:1]
	}
	return nil
}
