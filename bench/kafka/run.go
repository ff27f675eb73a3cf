package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm/bench/internal/process"
	"github.com/gstorm/gstorm/bench/measure"
)

// The topics, which the jobs know too.
const (
	input  = "payments"
	output = "totals"
)

// run measures an engine on a new cluster. The measured messages wait in an open transaction until the engine has handled the others, so that
// neither its start nor the producer is measured.
func run(ctx context.Context, address string, argv []string, warm, measured int) (result measure.Result, err error) {
	client, err := kgo.NewClient(kgo.SeedBrokers(address), kgo.TransactionalID("bench"), kgo.TransactionTimeout(10*time.Minute),
		kgo.ConsumeTopics(output), kgo.FetchIsolationLevel(kgo.ReadCommitted()))
	if err != nil {
		return result, err
	}
	defer client.Close()
	created, err := kadm.NewClient(client).CreateTopics(ctx, 1, 1, nil, input, output)
	if err = errors.Join(err, created.Error()); err != nil {
		return result, fmt.Errorf("create the topics: %w", err)
	}
	client.ForceMetadataRefresh() // the consumer has not found its topic so far
	if err := produce(ctx, client, 0, warm); err != nil {
		return result, err
	}
	if err := client.EndTransaction(ctx, kgo.TryCommit); err != nil {
		return result, err
	}
	if err := produce(ctx, client, warm, warm+measured); err != nil {
		return result, err
	}
	engine, err := process.Start(ctx, argv)
	if err != nil {
		return result, err
	}
	defer engine.Stop()
	results := make([]*kgo.Record, 0, warm+measured)
	if results, err = consume(engine.Alive, client, results, warm); err != nil {
		return result, err
	}
	before, begin := measure.Tree(engine.PID), time.Now()
	if err := client.EndTransaction(ctx, kgo.TryCommit); err != nil {
		return result, err
	}
	if results, err = consume(engine.Alive, client, results, warm+measured); err != nil {
		return result, err
	}
	elapsed, after := time.Since(begin).Seconds(), measure.Tree(engine.PID)
	rate := float64(measured) / elapsed
	result = measure.Result{Sentences: rate, Slowest: rate, Fastest: rate, CPU: (after.CPU - before.CPU).Seconds() / elapsed, RSS: after.RSS}
	return result, check(results, warm+measured)
}

// produce begins a transaction, and writes the payments with the IDs from first to before end.
func produce(ctx context.Context, client *kgo.Client, first, end int) error {
	if err := client.BeginTransaction(); err != nil {
		return err
	}
	written := kgo.AbortingFirstErrPromise(client)
	for p := range payments(end) {
		if p.id >= first {
			client.Produce(ctx, p.record(), written.Promise())
		}
	}
	if err := errors.Join(client.Flush(ctx), written.Err()); err != nil {
		return fmt.Errorf("write the payments: %w", err)
	}
	return nil
}

// consume appends results until there are at least n.
func consume(ctx context.Context, client *kgo.Client, results []*kgo.Record, n int) ([]*kgo.Record, error) {
	for len(results) < n {
		fetches := client.PollFetches(ctx)
		if err := errors.Join(context.Cause(ctx), fetches.Err()); err != nil {
			return nil, fmt.Errorf("after %d results: %w", len(results), err)
		}
		fetches.EachRecord(func(r *kgo.Record) { results = append(results, r) })
	}
	return results, nil
}
