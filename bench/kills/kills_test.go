package kills

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/twmb/franz-go/pkg/kadm"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm/bench/measure"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
	"github.com/gstorm/gstorm/internal/testkit/programtest"
)

// The input: so many sentences, so many of them a second.
const (
	sentences = 20_000
	rate      = 1000
)

const (
	components = "../components"
	kills      = 4 // at equal parts of the results
	patience   = 10 * time.Minute
)

// TestTotalsAreThoseOfARunWithoutKills kills gstorm, Flink and Trident with SIGKILL when the same parts of their results are there. Each goes on from
// what it has stored, and must have the right totals in the end. Every new count of a word must come to Kafka once.
func TestTotalsAreThoseOfARunWithoutKills(t *testing.T) {
	libraries := os.Getenv("GSTORM_BENCH_LIBRARIES")
	if libraries == "" {
		t.Skip("GSTORM_BENCH_LIBRARIES is not set: make bench-kills downloads the other engines and runs this test")
	}
	text, err := measure.ReadText(components)
	if err != nil {
		t.Fatal(err)
	}
	want := text.Counts(sentences)
	address := porttest.Address(t)
	kafka := connectortest.Kafka(t, filepath.Join(libraries, "kafka/lib"), address, address, porttest.Address(t), porttest.Address(t))
	input := []string{"components=" + components, fmt.Sprint("count=", sentences), fmt.Sprint("rate=", rate)}
	for _, engine := range []struct {
		name    string
		prepare func(t *testing.T) (command []string, counts func() map[string]uint64)
	}{
		{"gstorm", func(t *testing.T) ([]string, func() map[string]uint64) {
			gstorm, err := programtest.Gstorm()
			if err != nil {
				t.Fatal(err)
			}
			return []string{gstorm, "run", "testdata/word_count.py", "--state", filepath.Join(t.TempDir(), "state"), "--summary", "none", "--",
				components + "/sentences.txt", strconv.Itoa(sentences), strconv.Itoa(rate), kafka.Address, "gstorm"}, consume(t, kafka.Address, "gstorm")
		}},
		{"flink", func(t *testing.T) ([]string, func() map[string]uint64) {
			java := jvm(t, libraries, "flink", "--add-opens=java.base/java.lang=ALL-UNNAMED", "--add-opens=java.base/java.util=ALL-UNNAMED")
			return append(append(java, "bench.FlinkToKafka", "brokers="+kafka.Address, "topic=flink", "checkpoints="+t.TempDir()), input...), consume(t, kafka.Address, "flink")
		}},
		{"trident", func(t *testing.T) ([]string, func() map[string]uint64) {
			java, file := jvm(t, libraries, "storm", "-Dlog4j2.configurationFile=../peers/storm/log4j2.xml"), filepath.Join(t.TempDir(), "counts")
			zooKeeper := "zookeeper=" + zooKeeper(t, java)
			return append(append(java, "bench.TridentWordCount", "file="+file, zooKeeper, "batch=500", "batches=2"), input...), func() map[string]uint64 { return counted(t, file) }
		}},
	} {
		t.Run(engine.name, func(t *testing.T) {
			command, counts := engine.prepare(t)
			r := &run{T: t, command: command}
			if engine.name == "trident" {
				r.crashes = 3 // on a busy machine, Storm's LocalCluster may ask for its Nimbus before that has begun, and ends
			}
			defer r.kill()
			total, began := measure.Sum(want), time.Now()
			for i := range uint64(kills) {
				r.until(func() bool { return measure.Sum(counts()) > total*(i+1)/(kills+1) })
				t.Logf("killed after %.1f s, with %d of %d words", time.Since(began).Seconds(), measure.Sum(counts()), total)
				r.kill()
			}
			r.until(func() bool { return measure.Sum(counts()) >= total })
			if diff := cmp.Diff(want, counts()); diff != "" {
				t.Errorf("the totals differ (-want +got):\n%s", diff)
			}
			t.Logf("%d words after %.1f s", measure.Sum(counts()), time.Since(began).Seconds())
		})
	}
}

// run is an engine that is started again and again.
type run struct {
	*testing.T
	command []string
	cmd     *exec.Cmd // nil: it does not run
	ended   chan error
	crashes int // how often it may still end by itself
	output  bytes.Buffer
}

// until starts the engine if it does not run, and waits until a condition is true.
func (r *run) until(so func() bool) {
	r.Helper()
	if r.cmd == nil {
		r.output.Reset()
		r.cmd = exec.Command(r.command[0], r.command[1:]...)
		r.cmd.Stdout, r.cmd.Stderr, r.cmd.SysProcAttr = &r.output, &r.output, &syscall.SysProcAttr{Setpgid: true}
		if err := r.cmd.Start(); err != nil {
			r.Fatal(err)
		}
		r.ended = make(chan error, 1)
		go func(cmd *exec.Cmd, ended chan<- error) { ended <- cmd.Wait() }(r.cmd, r.ended)
	}
	ended, limit := r.ended, time.After(patience)
	for !so() {
		select {
		case err := <-ended:
			r.ended <- err
			if err != nil && r.crashes > 0 {
				r.crashes--
				r.Logf("it has ended by itself, and is started again: %v", err)
				r.kill()
				r.until(so)
				return
			}
			if err != nil {
				r.Fatalf("it has ended: %v\n%s", err, r.output.String())
			}
			ended, limit = nil, time.After(time.Minute) // the consumer may be behind
		case <-limit:
			r.kill()
			r.Fatalf("results are missing; the engine has ended by itself: %t\n%s", ended == nil, r.output.String())
		case <-time.After(50 * time.Millisecond):
		}
	}
}

// kill kills the engine with all that it has started.
func (r *run) kill() {
	if r.cmd != nil {
		_ = syscall.Kill(-r.cmd.Process.Pid, syscall.SIGKILL) // it may have ended
		<-r.ended
		r.cmd = nil
	}
}

// jvm compiles the programs of a peer, and returns the command that runs one of them. The caller adds its class and more arguments.
func jvm(t *testing.T, libraries, peer string, options ...string) []string {
	t.Helper()
	jars, classes := filepath.Join(libraries, peer, "lib/*"), t.TempDir()
	var sources []string
	for _, folder := range []string{"java", peer} {
		files, err := filepath.Glob("../peers/" + folder + "/*.java")
		if err != nil {
			t.Fatal(err)
		}
		sources = append(sources, files...)
	}
	if out, err := exec.Command("javac", append([]string{"-nowarn", "-cp", jars, "-d", classes}, sources...)...).CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	return append(append([]string{"java", "-Xmx1g"}, options...), "-cp", classes+":"+jars)
}

// zooKeeper starts a ZooKeeper server, where Trident keeps its batches, and returns its port.
func zooKeeper(t *testing.T, java []string) (port string) {
	t.Helper()
	address := porttest.Address(t)
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		t.Fatal(err)
	}
	connectortest.Run(t, "", t.TempDir(), func(c *exec.Cmd) {
		c.Path, err = exec.LookPath("java")
		c.Args = append(append([]string{}, java...), "org.apache.storm.shade.org.apache.zookeeper.server.ZooKeeperServerMain", port, "data")
	}, func() bool { return connectortest.Listens(address) })
	return port
}

// counted returns the counts that Trident has stored.
func counted(t *testing.T, file string) map[string]uint64 {
	t.Helper()
	counts := map[string]uint64{}
	text, err := os.ReadFile(file)
	if err != nil && !os.IsNotExist(err) {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		fields := strings.Fields(line)
		if counts[fields[0]], err = strconv.ParseUint(fields[len(fields)-1], 10, 64); err != nil {
			t.Fatal(err)
		}
	}
	return counts
}

// consume creates a topic and reads what is committed there: each new count of a word. It returns how many counts of each word have come. The test fails
// if one of them is missing or comes twice.
func consume(t *testing.T, broker, topic string) func() map[string]uint64 {
	t.Helper()
	client, err := kgo.NewClient(kgo.SeedBrokers(broker), kgo.ConsumeTopics(topic), kgo.FetchIsolationLevel(kgo.ReadCommitted()), kgo.ConsumeResetOffset(kgo.NewOffset().AtStart()))
	if err != nil {
		t.Fatal(err)
	}
	if _, err := kadm.NewClient(client).CreateTopic(t.Context(), 1, 1, nil, topic); err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	counts := map[string]uint64{}
	ctx, cancel := context.WithCancel(context.Background())
	var reader sync.WaitGroup
	reader.Go(func() {
		for ctx.Err() == nil {
			client.PollFetches(ctx).EachRecord(func(r *kgo.Record) {
				mu.Lock()
				defer mu.Unlock()
				var word string
				var n uint64
				if err := json.Unmarshal(r.Value, &[]any{&word, &n}); err != nil {
					t.Errorf("%s: %v", r.Value, err)
				}
				if counts[word]++; n != counts[word] {
					t.Errorf("%s is number %d of this word", r.Value, counts[word])
				}
			})
		}
	})
	t.Cleanup(func() {
		cancel()
		reader.Wait()
		client.Close()
	})
	return func() map[string]uint64 {
		mu.Lock()
		defer mu.Unlock()
		return maps.Clone(counts)
	}
}
