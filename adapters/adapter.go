// Package adapters turns a user's file into a topology and into the commands that run its tasks. Each language has an
// adapter in its own package. This package has the common parts: it starts the process that describes the file,
// exchanges messages with it, and ends it.
//
//	gstorm                          describing process (the file's own language)
//	  Open    --- argv, env ---->   loads the file
//	          <-- topology -----    or problems
//	  Drive   --- submitted ---->   goes on with what the file does after submission
//	          <-- shutdown, kill, activate, deactivate ---
//	          <-- done ---------
//	  Close   --- EOF ---------->   exits
//
// This package knows no language. An adapter knows how to find the interpreter, where its library is, and which
// command describes a file or runs one of its components.
package adapters

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/child"
)

// Adapter opens the files of one language.
type Adapter interface {
	// Extensions returns the endings of the adapter's files, each with its dot.
	Extensions() []string
	// Open loads the file of r in a new process and returns its description. ctx only limits Open. The error is a
	// gstorm.Problems if the user can correct it. The caller must close the Session.
	Open(ctx context.Context, r Request) (Session, error)
}

// Recognizer is an Adapter that also opens files without a known ending.
type Recognizer interface {
	Adapter
	// Opens reports whether the adapter can open the file or directory.
	Opens(file string) bool
}

// Request says which topology to load, as given on the command line.
type Request struct {
	File  string   // as the user wrote it, relative to the working directory
	Class string   // name of one of the file's topologies; "": the file decides
	Name  string   // overrides the topology's name; "": its own
	Env   string   // the environment that the file is told: local, cluster or a name of the user's; "": local
	Args  []string // the file's own arguments

	// SHA256 is the checksum in hexadecimal digits that the program File must have; "": any. It is only allowed if
	// File is a program.
	SHA256 string

	// Components are the names of components to describe instead of the file's topology: the ID of a component in the
	// topology, or the name of a component that the file has outside of any topology. The description has one
	// component for each, under that name.
	Components []string

	// Filter and EnvFilter say what replaces ${key} in YAML files. Adapters of other languages ignore them.
	Filter    string // a file in Java's .properties format; "": none
	EnvFilter bool   // ${ENV-NAME} is replaced by the environment variable NAME

	// Static has Go source compiled without this machine's C library, if it needs none, so that the program runs on other machines.
	Static bool

	// Logger receives each line that the file writes to stderr while it is loaded and driven, with file and stream.
	// nil: the lines are dropped.
	Logger *slog.Logger
	// Print receives each line that the file writes to stdout, without its line break, from one goroutine at a time.
	// nil: the lines go to Logger.
	Print func(line string)
}

// environment returns Env or its default.
func (r Request) environment() string {
	if r.Env == "" {
		return "local"
	}
	return r.Env
}

// Session is an open file. Topology and Launch may be called from any goroutine before Close.
type Session interface {
	// Topology returns the topology of the file. It was not validated yet.
	Topology() *gstorm.Topology
	// Launch returns how to start a task of c, whose implementation must be of the type file.
	Launch(c *gstorm.Component) (Launch, error)
	// Drive tells the file that its topology was submitted, and serves the calls that its code then makes. It returns
	// when that code has returned: nil, or a gstorm.Problems if it failed. If there is no such code it returns nil at
	// once. When ctx ends it returns ctx's cause, and the code keeps running until Close. Drive is called at most
	// once.
	Drive(ctx context.Context, c Control) error
	// Close ends the describing process with everything that it has started, waits for it, and removes the files that
	// only this session needs. No task may be started afterwards. A second Close does nothing.
	Close() error
}

// Debugged is a Session whose language has a debugger.
type Debugged interface {
	// LaunchDebugged is Launch for a task that first waits for a debugger on a port of this machine. attach tells the
	// user how to attach one. The error is a gstorm.Problems if something must be installed.
	LaunchDebugged(ctx context.Context, c *gstorm.Component, port int) (launch Launch, attach string, err error)
}

// Launch says how to start a task of a component.
type Launch struct {
	Command []string                   // program and arguments, executed without a shell
	Dir     string                     // working directory; "": gstorm's own
	Env     map[string]string          // added to gstorm's environment
	Inherit func(variable string) bool // reports whether the task gets a variable of gstorm's environment; nil: it gets all
	Link    child.Link                 // connection to the task; nil: its stdin and stdout
	Packed  bool                       // the task exchanges packed values (multilang.FeaturePacked)
	Preload *child.Preload             // how the task is forked instead; nil: it is not
}

// Control has the calls that a file's code can make after submission. The methods are called one at a time, and the
// code waits for each.
type Control interface {
	// Shutdown ends everything that runs here (Storm's LocalCluster.shutdown). It need not wait for the end.
	Shutdown()
	// Kill stops a topology's spouts and ends the topology after wait. If wait is negative, the file has given none,
	// and the topology's message timeout applies, as in Storm.
	Kill(topology string, wait time.Duration) error
	// Activate resumes a topology's spouts.
	Activate(topology string) error
	// Deactivate pauses a topology's spouts.
	Deactivate(topology string) error
	// Execute calls a function of the topology with a text, and returns the answer as a text (Storm's LocalDRPC.execute).
	Execute(function, arguments string) (answer string, err error)
}

// ForFile returns the adapter for a file, by its ending (case is ignored) or by Recognizer.Opens. The error is a
// gstorm.Problems that lists the known endings.
func ForFile(file string, all []Adapter) (Adapter, error) {
	ending := strings.ToLower(filepath.Ext(file))
	var known []string
	for _, a := range all {
		if slices.Contains(a.Extensions(), ending) {
			return a, nil
		}
		known = append(known, a.Extensions()...)
	}
	for _, a := range all {
		if a, ok := a.(Recognizer); ok && a.Opens(file) {
			return a, nil
		}
	}
	what := fmt.Sprintf("files that end in %s are no topologies", ending)
	if info, err := os.Stat(file); err == nil && info.IsDir() {
		return nil, problem(file, "this directory has no Go package in it", "")
	}
	if ending == "" {
		what = "the file name has no ending that says its language"
	}
	return nil, problem(file, what, "known endings: "+strings.Join(known, " "))
}

// problem returns an error about a file as a whole.
func problem(file, message, hint string) gstorm.Problems {
	return gstorm.Problems{{Severity: gstorm.Error, Message: message, Hint: hint, At: gstorm.Position{File: file}}}
}

// Rooted is an Adapter whose files may belong to a project that other machines need as a whole.
type Rooted interface {
	Adapter
	// Root returns the folder of the project that a file belongs to; "" if it belongs to none.
	Root(file string) string
}

// Compiled is a Session whose file was compiled to a program, which runs on other machines instead of the file.
type Compiled interface {
	Session
	// Program returns the path of the program.
	Program() string
}

// Root returns the folder with everything that belongs to a file: its project, or the file's own folder.
func Root(file string, all []Adapter) (string, error) {
	a, err := ForFile(file, all)
	if err != nil {
		return "", err
	}
	if r, ok := a.(Rooted); ok {
		if root := r.Root(file); root != "" {
			return root, nil
		}
	}
	return filepath.Dir(file), nil
}
