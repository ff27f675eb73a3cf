// Package ruby runs topologies in Ruby, with gstorm's library or RedStorm's. It needs CRuby 3.1 or later and no gem.
package ruby

import (
	"context"
	"io/fs"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/adapters"
)

// Adapter opens Ruby files. The zero value is ready to use.
//
// The environment variable GSTORM_RUBY names the interpreter (default: ruby on the PATH). GSTORM_RUBY_LIB names a
// directory with another copy of the library (default: the one in gstorm).
type Adapter struct {
	// Limit limits how long a file may take to load; 0: adapters.DefaultLimit.
	Limit time.Duration
}

// heapSettings are defaults for the environment. A small heap is collected every few hundred rows, which takes a fifth of a task's time.
// Without the initial size, the demand for free slots makes every fourth collection a full one. Together they take about 7 MB.
// The ratios only matter for a larger heap, such as that of cached state, whose collections would take a tenth of the time.
var heapSettings = map[string]string{
	"RUBY_GC_HEAP_FREE_SLOTS":   "50000",
	"RUBY_GC_HEAP_INIT_SLOTS":   "100000", // up to Ruby 3.2
	"RUBY_GC_HEAP_0_INIT_SLOTS": "100000", // from Ruby 3.3 on

	"RUBY_GC_HEAP_FREE_SLOTS_MIN_RATIO":  "0.5",
	"RUBY_GC_HEAP_FREE_SLOTS_GOAL_RATIO": "0.6",
	"RUBY_GC_HEAP_FREE_SLOTS_MAX_RATIO":  "0.8",
}

// Extensions returns the ending of Ruby files.
func (Adapter) Extensions() []string { return []string{".rb"} }

// Open loads the file in a Ruby process. The error is also a gstorm.Problems if Ruby is missing or too old.
func (a Adapter) Open(ctx context.Context, r adapters.Request) (adapters.Session, error) {
	ruby := interpreter()
	path, err := ruby.Find()
	if err != nil {
		return nil, err
	}
	env := map[string]string{}
	for variable, setting := range heapSettings {
		if os.Getenv(variable) == "" && os.Getenv("RUBYOPT") == "" { // with -w, Ruby would print the setting
			env[variable] = setting
		}
	}
	root := railsRoot(r.File)
	if root != "" {
		env[railsRootVariable] = root
	}
	return adapters.Interpreted{
		Env: env, Preloads: root != "",
		Library: Library(),
		Command: command(path), Program: path, Switches: yjit{ruby, path}.switches,
		Limit:   a.Limit,
		Explain: func(ctx context.Context) error { return ruby.TooOld(ctx, path) },
		Debug:   func(ctx context.Context, port int) ([]string, string, error) { return debugger(ctx, path, port) },
	}.Open(ctx, r)
}

func interpreter() adapters.Interpreter {
	return adapters.Interpreter{
		Language: "Ruby", Programs: []string{"ruby"}, Variable: "GSTORM_RUBY",
		Version: []string{"-e", "print RUBY_VERSION"}, Oldest: [2]int{3, 1},
		Package: "ruby", Site: "https://www.ruby-lang.org/en/documentation/installation/",
	}
}

// command returns how to start the interpreter. RubyGems takes 50 ms of a start of 70 ms, so it is turned off, and
// the library loads it when a file requires something that is not found without it. It stays on if RUBYOPT makes the
// interpreter load files itself.
func command(path string) []string {
	if os.Getenv("RUBYOPT") != "" {
		return []string{path}
	}
	return []string{path, "--disable-gems"}
}

// debugger returns a command that starts the interpreter at path with the gem debug, which not every package of Ruby
// includes.
func debugger(ctx context.Context, path string, port int) (command []string, attach string, err error) {
	if out, err := exec.CommandContext(ctx, path, "-e", `require "debug/version"`).CombinedOutput(); err != nil {
		return nil, "", gstorm.Problems{{
			Severity: gstorm.Error, Message: "Ruby's debugger can't be loaded: " + strings.TrimSpace(string(out)), Hint: "gem install debug",
		}}
	}
	at := strconv.Itoa(port)
	return []string{"env", "RUBY_DEBUG_HOST=127.0.0.1", "RUBY_DEBUG_PORT=" + at, path, "-rdebug/open"}, "rdbg --attach " + at, nil
}

// Library returns gstorm's library for Ruby.
func Library() adapters.Library {
	files, err := fs.Sub(embedded, "lib")
	if err != nil {
		panic(err) // the name is wrong, which every test would show
	}
	return adapters.Library{Language: "Ruby", Files: files, Boot: "gstorm/boot.rb", Variable: "GSTORM_RUBY_LIB", Bytecode: "bytecode"}
}
