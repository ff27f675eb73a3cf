// Package broker runs a real Kafka for benchmarks.
package broker

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/gstorm/gstorm/bench/internal/process"
)

// Start starts a Kafka with one broker on the loopback interface, and returns its address when it listens.
func Start(ctx context.Context, jars, directory string) (address string, broker *process.Process, err error) {
	addresses, err := process.FreeAddresses(2)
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
	if broker, err = process.Start(ctx, []string{"java", "-Xmx1g", "-XX:TieredStopAtLevel=1", "-cp", jars + "/*", "kafka.Kafka", file}); err != nil {
		return "", nil, err
	}
	for {
		if connection, err := net.Dial("tcp", address); err == nil {
			_ = connection.Close() // nothing was sent
			return address, broker, nil
		}
		select {
		case <-broker.Alive.Done():
			broker.Stop()
			return "", nil, context.Cause(broker.Alive)
		case <-time.After(100 * time.Millisecond):
		}
	}
}
