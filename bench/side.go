package main

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm/bench/measure"
)

// The programs that are compared.
const (
	gstorm  = "gstorm"
	pipe    = "pipe"
	storm   = "storm"
	flink   = "flink"
	pyflink = "pyflink"
	bytewax = "bytewax"
	quix    = "quix"
	connect = "connect"
)

// kafka is the need of a broker, and of the program that measures a job with it.
const kafka = "kafka"

// side is one program with one workload. It runs once in each round.
type side struct {
	name  string
	peer  string
	needs []string // what has to be on the machine, see kit
	long  bool     // it takes half a minute, whatever the options say
	// command is how it is started.
	command func(k *kit, t times) (invocation, error)
}

// invocation is a command with its environment.
type invocation struct {
	argv []string
	env  map[string]string
}

// times are the durations of a run, and its start.
type times struct {
	warm, measured time.Duration
	begun          time.Time
}

func seconds(d time.Duration) string { return strconv.FormatFloat(d.Seconds(), 'f', -1, 64) }

func (t times) milliseconds() string { return strconv.FormatInt(t.begun.UnixMilli(), 10) }

// load returns a side that runs gstorm itself.
func load(name string, needs []string, arguments ...string) side {
	return side{name: name, peer: gstorm, needs: needs, command: func(k *kit, t times) (invocation, error) {
		argv := []string{k.built("load"), "-warm", t.warm.String(), "-measure", t.measured.String(), "-begun", t.milliseconds(),
			"-components", k.components, "-libraries", k.libraries}
		return invocation{argv: append(argv, arguments...)}, nil
	}}
}

// keeping is like load, but the counts are state with commits.
func keeping(name string, needs []string, arguments ...string) side {
	s := load(name, needs, arguments...)
	without := s.command
	s.command = func(k *kit, t times) (invocation, error) {
		call, err := without(k, t)
		call.argv = append(call.argv, "-state", k.scratch)
		return call, err
	}
	return s
}

// barePipe returns a side whose driver only feeds a split bolt on an unmodified library.
func barePipe(name, library string, window int, ids, wait string) side {
	return side{name: name, peer: pipe, needs: append([]string{pipe}, needed[library]...), command: func(k *kit, t times) (invocation, error) {
		shell, err := measure.ShellCommand(library, "split", k.components, k.libraries)
		argv := []string{k.built("pipe"), strconv.Itoa(window), seconds(t.warm), seconds(t.measured), ids, wait, t.milliseconds(),
			k.components + "/sentences.txt"}
		return invocation{append(argv, shell.Command...), shell.Env}, err
	}}
}

// stormLog is the option for Storm's log.
const stormLog = "-Dlog4j2.configurationFile=bench/peers/storm/log4j2.xml"

// jvm returns the command for the word count of a peer on the JVM.
func jvm(k *kit, peer, class string, t times, options, arguments []string) []string {
	argv := []string{"java", "-Xms1g", "-Xmx2g", "-Djava.io.tmpdir=" + k.scratch}
	argv = append(argv, options...)
	argv = append(argv, "-cp", fmt.Sprintf("%s:%s/%s/lib/*", k.built(peer), k.libraries, peer), class,
		"warm="+seconds(t.warm), "secs="+seconds(t.measured), "begun="+t.milliseconds(), "components="+k.components)
	return append(argv, arguments...)
}

// stormWith returns a side with Storm's LocalCluster. The shell components of the given roles use library; other
// roles are in Java.
func stormWith(name, library string, roles []string, arguments ...string) side {
	needs := append([]string{storm}, needed[library]...)
	return side{name: name, peer: storm, needs: needs, command: func(k *kit, t times) (invocation, error) {
		var env map[string]string
		own := slices.Clone(arguments)
		for _, role := range roles {
			shell, err := measure.ShellCommand(library, role, k.components, k.libraries)
			if err != nil {
				return invocation{}, err
			}
			env = shell.Env
			own = append(own, role+"=shell", role+".command="+strings.Join(shell.Command, " "))
		}
		return invocation{jvm(k, storm, "bench.StormWordCount", t, []string{stormLog}, own), env}, nil
	}}
}

// stormProgram returns a side with another of Storm's programs, all in Java.
func stormProgram(name, class string, arguments ...string) side {
	return side{name: name, peer: storm, needs: []string{storm}, command: func(k *kit, t times) (invocation, error) {
		return invocation{argv: jvm(k, storm, "bench."+class, t, []string{stormLog}, arguments)}, nil
	}}
}

// flinkWith returns a side with Flink's local cluster.
func flinkWith(name string, arguments ...string) side {
	return flinkProgram(name, "FlinkWordCount", arguments...)
}

// flinkProgram is flinkWith for any of Flink's programs.
func flinkProgram(name, class string, arguments ...string) side {
	return side{name: name, peer: flink, needs: []string{flink}, command: func(k *kit, t times) (invocation, error) {
		options := []string{"--add-opens=java.base/java.lang=ALL-UNNAMED", "--add-opens=java.base/java.util=ALL-UNNAMED",
			"--add-opens=java.base/java.time=ALL-UNNAMED"}
		own := append([]string{"checkpoints=" + k.scratch + "/checkpoints"}, arguments...)
		return invocation{argv: jvm(k, flink, "bench."+class, t, options, own)}, nil
	}}
}

// pyflinkWith returns a side with PyFlink's local cluster.
func pyflinkWith(name string) side {
	return side{name: name, peer: pyflink, needs: []string{pyflink}, command: func(k *kit, t times) (invocation, error) {
		folder, err := os.MkdirTemp(k.scratch, pyflink)
		return invocation{argv: []string{k.libraries + "/pyflink/bin/python", "bench/peers/pyflink/word_count.py",
			seconds(t.warm), seconds(t.measured), t.milliseconds(), k.components, folder}}, err
	}}
}

// bytewaxWith returns a side with bytewax, whose source emits batches of the given size.
func bytewaxWith(name string, batch int, arguments ...string) side {
	return side{name: name, peer: bytewax, needs: []string{bytewax}, command: func(k *kit, t times) (invocation, error) {
		argv := []string{k.libraries + "/bytewax/bin/python", "bench/peers/bytewax/word_count.py",
			seconds(t.warm), seconds(t.measured), strconv.Itoa(batch), t.milliseconds(), k.components}
		return invocation{argv: append(argv, arguments...)}, nil
	}}
}

// connectWith returns a side with Redpanda Connect's engine, a splitter in Python, and batches of the given size.
func connectWith(name string, batch int) side {
	return side{name: name, peer: connect, needs: []string{connect}, command: func(k *kit, t times) (invocation, error) {
		return invocation{argv: []string{k.built(connect), t.warm.String(), t.measured.String(), strconv.Itoa(batch), t.milliseconds(),
			k.components, "bench/peers/connect/split.py"}}, nil
	}}
}
