// Command kafka measures one engine on a job from Kafka to Kafka, with a broker of its own, and prints a measure.Result. See ../README.md.
//
//	kafka -jars DIRECTORY [-messages N] COMMAND...
//
// In the command of the engine, {brokers} stands for the broker's address and {state} for an empty directory.
package main

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/gstorm/gstorm/bench/internal/broker"
	"github.com/gstorm/gstorm/bench/measure"
)

func main() {
	jars := flag.String("jars", "", "the `DIRECTORY` of Kafka's jars")
	messages := flag.Int("messages", 1_000_000, "how many messages are measured, after a tenth as many to warm up")
	flag.Parse()
	if *jars == "" || *messages < 10 || flag.NArg() == 0 {
		flag.Usage()
		os.Exit(2)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	result, err := command(ctx, *jars, *messages, flag.Args())
	if err != nil {
		result = measure.Result{Error: err.Error()}
	}
	result.Engine = flag.Arg(0)
	if errors.Join(err, json.NewEncoder(os.Stdout).Encode(result)) != nil {
		os.Exit(1)
	}
}

func command(ctx context.Context, jars string, messages int, argv []string) (result measure.Result, err error) {
	scratch, err := os.MkdirTemp("", "gstorm-kafka-")
	if err != nil {
		return result, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(scratch)) }()
	state := filepath.Join(scratch, "state")
	if err := os.Mkdir(state, 0o777); err != nil {
		return result, err
	}
	address, kafka, err := broker.Start(ctx, jars, scratch)
	if err != nil {
		return result, err
	}
	defer kafka.Stop()
	var filled []string
	for _, argument := range argv {
		filled = append(filled, strings.NewReplacer("{brokers}", address, "{state}", state).Replace(argument))
	}
	return run(kafka.Alive, address, filled, messages/10, messages)
}
