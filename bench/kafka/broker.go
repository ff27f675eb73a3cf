package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"
)

// startBroker starts a Kafka with one broker on the loopback interface, and returns its address when it listens.
func startBroker(ctx context.Context, jars, directory string) (address string, broker *process, err error) {
	addresses, err := freeAddresses(2)
	if err != nil {
		return "", nil, err
	}
	address, control := addresses[0], addresses[1]
	file := filepath.Join(directory, "server.properties")
	if err := os.WriteFile(file, []byte(strings.Join([]string{
		"process.roles=broker,controller", "node.id=1", "controller.quorum.voters=1@" + control, "controller.listener.names=CONTROLLER",
		"listeners=PLAINTEXT://" + address + ",CONTROLLER://" + control, "advertised.listeners=PLAINTEXT://" + address,
		"log.dirs=" + filepath.Join(directory, "log"), "group.initial.rebalance.delay.ms=0",
		"offsets.topic.replication.factor=1", "offsets.topic.num.partitions=1",
		"transaction.state.log.replication.factor=1", "transaction.state.log.min.isr=1", "transaction.state.log.num.partitions=1",
	}, "\n")), 0o666); err != nil {
		return "", nil, err
	}
	format := exec.CommandContext(ctx, "java", "-cp", jars+"/*", "kafka.tools.StorageTool", "format", "-t", "MkU3OEVBNTcwNTJENDM2Qg", "-c", file)
	if out, err := format.CombinedOutput(); err != nil {
		return "", nil, fmt.Errorf("format Kafka's log: %w: %s", err, out)
	}
	// The optimizing compiler of a new JVM would take much of a core from the engine.
	if broker, err = start(ctx, []string{"java", "-Xmx1g", "-XX:TieredStopAtLevel=1", "-cp", jars + "/*", "kafka.Kafka", file}); err != nil {
		return "", nil, err
	}
	for {
		if connection, err := net.Dial("tcp", address); err == nil {
			_ = connection.Close() // nothing was sent
			return address, broker, nil
		}
		select {
		case <-broker.alive.Done():
			broker.stop()
			return "", nil, context.Cause(broker.alive)
		case <-time.After(100 * time.Millisecond):
		}
	}
}

// freeAddresses returns different addresses on the loopback interface on which nothing listens.
func freeAddresses(n int) (addresses []string, err error) {
	for range n {
		listener, failed := net.Listen("tcp", "127.0.0.1:0")
		if failed != nil {
			return nil, failed
		}
		defer func() { err = errors.Join(err, listener.Close()) }()
		addresses = append(addresses, listener.Addr().String())
	}
	return addresses, nil
}
