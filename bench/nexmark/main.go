// Command nexmark compares gstorm with Flink SQL and DuckDB on the queries of the Nexmark benchmark, from JSON files to a JSON
// file or from Kafka to Kafka, and several workers with one. It fails if an output differs from DuckDB's. See ../README.md.
package main

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/gstorm/gstorm/bench/internal/process"
)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	o, err := readOptions(os.Args[1:])
	if err == nil {
		err = command(ctx, o, os.Stdout, os.Stderr)
	}
	if err != nil && !errors.Is(err, flag.ErrHelp) {
		fmt.Fprintln(os.Stderr, "nexmark:", err)
		os.Exit(1)
	}
}

// updatingQueries are those whose results update.
const updatingQueries = "q4,q9,q15,q16,q17,q18,q19"

// options are the flags.
type options struct {
	events, warm, rounds int
	seed                 uint64
	within               time.Duration
	queries              []query
	parallelisms         []int // of Flink; none: it does not run
	miniBatch, kafka     bool
	layouts              []layout // of -workers; none: gstorm runs as one process
	program              string
	write, json, built   string
}

func readOptions(arguments []string) (options, error) {
	var o options
	flags := flag.NewFlagSet("nexmark", flag.ContinueOnError)
	flags.IntVar(&o.events, "events", 1_000_000, "the number of persons, auctions and bids together")
	flags.Uint64Var(&o.seed, "seed", 1, "the seed of the events")
	flags.IntVar(&o.rounds, "rounds", 3, "how often each engine runs each query")
	flags.DurationVar(&o.within, "within", 0, "leave out further rounds if the command would take longer than this; 0: no limit")
	names := flags.String("queries", "", "only these, such as q0,q5")
	peers := flags.String("peers", "flink,duckdb", "compare with these; DuckDB always runs, because it is the reference for outputs")
	parallelisms := flags.String("parallelism", "1,2", "Flink runs with each of these, and the best figure counts")
	flags.BoolVar(&o.miniBatch, "mini-batch", false, "have gstorm write net changes, and Flink merge those of up to a second; the default queries are those that update")
	flags.BoolVar(&o.kafka, "kafka", false, "read from Kafka and write to it; the default queries are "+kafkaQueries)
	workers := flags.String("workers", "", "instead of peers, compare these `WORKERS:TASKS`, such as 1:1,4:4, with a quarter of a core for each worker; the default queries are "+workerQueries)
	flags.IntVar(&o.warm, "warm", 100_000, "the number of events with which Flink is warmed up for each query")
	flags.StringVar(&o.program, "gstorm", "", "measure this `PROGRAM` instead of building a release")
	flags.StringVar(&o.write, "write", "", "only write the events and gstorm's scripts into `DIRECTORY`")
	flags.StringVar(&o.json, "json", "", "also write all results as JSON into `FILE`")
	flags.StringVar(&o.built, "output", "bin/bench", "a `DIRECTORY` for what is built")
	if err := flags.Parse(arguments); err != nil {
		return o, err
	}
	if flags.NArg() > 0 {
		return o, fmt.Errorf("%q is one argument too many", flags.Arg(0))
	}
	if min(o.events, o.warm) < cycle || o.rounds < 1 {
		return o, fmt.Errorf("-events and -warm must be at least %d, and -rounds at least 1", cycle)
	}
	var err error
	if o.layouts, err = readLayouts(*workers); err != nil {
		return o, err
	}
	switch {
	case o.kafka && o.layouts != nil:
		return o, errors.New("-workers reads files: leave out -kafka")
	case o.miniBatch && (o.kafka || o.layouts != nil):
		return o, errors.New("-mini-batch reads files in one process: leave out -kafka and -workers")
	case o.miniBatch:
		*names = cmp.Or(*names, updatingQueries)
	case o.kafka:
		*names = cmp.Or(*names, kafkaQueries)
	case o.layouts != nil:
		*names, *peers = cmp.Or(*names, workerQueries), ""
	}
	for _, name := range list(*names) {
		i := slices.IndexFunc(queries, func(q query) bool { return q.name == name })
		if i < 0 {
			return o, fmt.Errorf("-queries: there is no query %s", name)
		}
		o.queries = append(o.queries, queries[i])
	}
	if o.queries == nil {
		o.queries = queries
	}
	for _, text := range list(*parallelisms) {
		n, err := strconv.Atoi(text)
		if err != nil || n < 1 {
			return o, fmt.Errorf("-parallelism: %s is not a positive integer", text)
		}
		o.parallelisms = append(o.parallelisms, n)
	}
	for _, peer := range list(*peers) {
		if peer != "flink" && peer != "duckdb" {
			return o, fmt.Errorf("-peers: there is no peer %s, but flink and duckdb", peer)
		}
	}
	if !slices.Contains(list(*peers), "flink") {
		o.parallelisms = nil
	}
	return o, nil
}

func list(text string) []string {
	return strings.FieldsFunc(text, func(r rune) bool { return r == ',' })
}

// prepare writes events and gstorm's scripts into a directory.
func prepare(data string, events int, seed uint64, nets bool) error {
	if err := os.MkdirAll(data, 0o777); err != nil {
		return err
	}
	return errors.Join(generate(data, events, seed), writeScripts(data, nets))
}

func command(ctx context.Context, o options, stdout, progress io.Writer) (err error) {
	start := time.Now()
	if o.write != "" {
		return prepare(o.write, o.events, o.seed, o.miniBatch)
	}
	if _, err := os.Stat("bench/nexmark"); err != nil {
		return errors.New("run this in the root of the repository")
	}
	if err := os.MkdirAll(o.built, 0o777); err != nil {
		return fmt.Errorf("-output: %w", err)
	}
	if o.program, err = process.Gstorm(ctx, o.program, o.built); err != nil {
		return err
	}
	scratch, err := os.MkdirTemp("", "gstorm-nexmark-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	data := filepath.Join(scratch, "events")
	if err := prepare(data, o.events, o.seed, o.miniBatch); err != nil {
		return err
	}
	reference, err := startDuckDB(ctx, ".", data)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, reference.Close()) }()
	engines := []engine{gstormEngine(ctx, o.program, data)}
	if o.layouts != nil {
		if engines, err = workerEngines(ctx, o.program, data, o.layouts); err != nil {
			return err
		}
	}
	var topics *kafka
	if o.kafka {
		if topics, err = startKafka(ctx, scratch); err != nil {
			return err
		}
		defer topics.Stop()
		if err := topics.load(data); err != nil {
			return err
		}
		engines[0] = topics.gstormEngine(o.program, data)
	}
	if o.parallelisms != nil {
		cluster, failed := startFlink(ctx, o.built, scratch, o.miniBatch)
		if failed != nil {
			return fmt.Errorf("start Flink, which -peers duckdb leaves out: %w", failed)
		}
		defer func() { err = errors.Join(err, cluster.Close()) }()
		warm, failed := warmEngines(cluster, topics, o, data, scratch, progress)
		if failed != nil {
			return failed
		}
		engines = append(engines, warm...)
	}
	r := newReport(o)
	var failed error
	for len(r.Rounds) < o.rounds {
		begin := time.Now()
		this, err := measureRound(ctx, o.queries, reference, engines, scratch, progress)
		if failed = errors.Join(failed, err); this == nil {
			break
		}
		r.Rounds = append(r.Rounds, *this)
		took := time.Since(begin)
		_, _ = fmt.Fprintf(progress, "round %d took %.0f s, %.0f s since the start\n", len(r.Rounds), took.Seconds(), time.Since(start).Seconds())
		if o.within > 0 && time.Since(start)+took > o.within {
			break
		}
	}
	if r.Rounds == nil {
		return failed
	}
	_, err = io.WriteString(stdout, r.table())
	if o.json != "" {
		err = errors.Join(err, r.write(o.json))
	}
	return errors.Join(failed, err)
}

// warmEngines warms Flink up with other events, and returns an engine for each parallelism on those in data. topics is nil for files.
func warmEngines(cluster *flinkCluster, topics *kafka, o options, data, scratch string, progress io.Writer) ([]engine, error) {
	other := filepath.Join(scratch, "warm-up")
	if err := prepare(other, o.warm, o.seed+1, o.miniBatch); err != nil {
		return nil, err
	}
	if err := topics.load(other); err != nil {
		return nil, err
	}
	engines := map[string][]engine{}
	for _, directory := range []string{other, data} {
		for _, parallelism := range o.parallelisms {
			if topics != nil {
				engines[directory] = append(engines[directory], topics.flinkEngine(cluster, directory, parallelism))
				continue
			}
			e, err := cluster.engine(directory, parallelism)
			if err != nil {
				return nil, err
			}
			engines[directory] = append(engines[directory], e)
		}
	}
	return engines[data], warmUp(engines[other], o.queries, scratch, progress)
}
