package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// kit has the requirements of the sides: programs that it compiles and libraries that it fetches when a side first
// needs them. One goroutine at a time uses it.
type kit struct {
	output     string // folder for compiled programs
	scratch    string // folder for the files of runs; Close removes it
	components string
	libraries  string // see scripts/setup-libraries

	found map[string]error // by need
}

// profile is the profile with which `make release` compiles gstorm. The measured programs use it too.
const profile = "cmd/gstorm/release.pgo"

// openKit must be called in the repository's root. The caller must close the kit.
func openKit(ctx context.Context, output string) (*kit, error) {
	if _, err := os.Stat("bench/components"); err != nil {
		return nil, errors.New("this is to be run in the root of the repository")
	}
	k := &kit{output: output, components: "bench/components", found: map[string]error{}}
	if err := os.MkdirAll(output, 0o777); err != nil {
		return nil, err
	}
	var err error
	if k.scratch, err = os.MkdirTemp("", "gstorm-bench-"); err != nil {
		return nil, err
	}
	if err := k.run(ctx, "go", "build", "-trimpath", "-pgo", profile, "-o", k.built("load"), "./bench/load"); err != nil {
		return nil, errors.Join(err, k.Close())
	}
	return k, nil
}

// Close removes the files of runs.
func (k *kit) Close() error { return os.RemoveAll(k.scratch) }

// built returns the path of a compiled program, or of the classes of a peer.
func (k *kit) built(name string) string { return filepath.Join(k.output, name) }

// has provides the needs of a side, or returns why the side can't run here.
func (k *kit) has(ctx context.Context, needs ...string) error {
	for _, need := range needs {
		err, known := k.found[need]
		if !known {
			err = k.get(ctx, need)
			k.found[need] = err
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// get provides one need: a program on the PATH, a folder of libraries, or a compiled peer.
func (k *kit) get(ctx context.Context, need string) error {
	if folder, ok := strings.CutPrefix(need, "libraries/"); ok {
		return k.fetch(ctx, folder)
	}
	switch need {
	case pipe, "pingpong":
		return k.compile(ctx, need)
	case storm, flink:
		return k.compileJava(ctx, need)
	case gstorm:
		return k.run(ctx, "scripts/go", "build", "-trimpath", "-pgo", profile, "-o", k.built(gstorm), "./cmd/gstorm")
	case kafka:
		if err := k.has(ctx, "java", "libraries/kafka"); err != nil {
			return err
		}
		return k.run(ctx, "go", "build", "-o", k.built(kafka), "./bench/kafka")
	case bytewax, quix:
		if err := k.has(ctx, "python3"); err != nil {
			return err
		}
		return k.fetch(ctx, need)
	case pyflink:
		if err := k.has(ctx, "python3", "java"); err != nil {
			return err
		}
		return k.fetch(ctx, pyflink)
	case connect:
		if err := k.has(ctx, "python3"); err != nil {
			return err
		}
		return k.run(ctx, "go", "build", "-C", "bench/peers/connect", "-trimpath", "-o", k.built(connect), ".")
	}
	if _, err := exec.LookPath(need); err != nil {
		return fmt.Errorf("there is no %s here", need)
	}
	return nil
}

// fetch fetches a folder of libraries if it is missing.
func (k *kit) fetch(ctx context.Context, folder string) error {
	cmd := exec.CommandContext(ctx, "scripts/setup-libraries", folder)
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		if _, missing := exec.LookPath("mvn"); missing != nil && folder != "venv" && folder != bytewax && folder != quix && folder != pyflink {
			return fmt.Errorf("there is no mvn here, which fetches the libraries %s", folder)
		}
		return errors.New(lastLine(stderr.String()))
	}
	k.libraries = strings.TrimSpace(string(out))
	return nil
}

// compile compiles a program of bench/pipe.
func (k *kit) compile(ctx context.Context, name string) error {
	if _, err := exec.LookPath("cc"); err != nil {
		return errors.New("there is no cc here")
	}
	return k.run(ctx, "cc", "-O2", "-o", k.built(name), "bench/pipe/"+name+".c")
}

// compileJava compiles the word count of a peer on the JVM.
func (k *kit) compileJava(ctx context.Context, peer string) error {
	if err := k.has(ctx, "java", "javac", "libraries/"+peer); err != nil {
		return err
	}
	var sources []string
	for _, folder := range []string{"java", peer} {
		files, err := filepath.Glob("bench/peers/" + folder + "/*.java")
		if err != nil {
			return err
		}
		sources = append(sources, files...)
	}
	arguments := append([]string{"-nowarn", "-cp", k.libraries + "/" + peer + "/lib/*", "-d", k.built(peer)}, sources...)
	return k.run(ctx, "javac", arguments...)
}

// run runs a command. The error has the last line of its output.
func (k *kit) run(ctx context.Context, name string, arguments ...string) error {
	out, err := exec.CommandContext(ctx, name, arguments...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("%s: %w: %s", name, err, lastLine(string(out)))
	}
	return nil
}

func lastLine(text string) string {
	text = strings.TrimSpace(text)
	return text[strings.LastIndexByte(text, '\n')+1:]
}
