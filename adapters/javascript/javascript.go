// Package javascript runs topologies in JavaScript with Node 18 or later. No npm package is needed.
package javascript

import (
	"context"
	"fmt"
	"time"

	"github.com/gstorm/gstorm/adapters"
)

// Adapter opens JavaScript and TypeScript files. The zero value is ready to use.
//
// The environment variable GSTORM_NODE names the interpreter (default: node on the PATH). GSTORM_NODE_LIB names a
// directory with another copy of the npm package (default: the one in gstorm).
type Adapter struct {
	// Limit limits how long a file may take to load; 0: adapters.DefaultLimit.
	Limit time.Duration
}

// Extensions returns the endings of JavaScript and TypeScript modules.
func (Adapter) Extensions() []string { return []string{".js", ".mjs", ".cjs", ".ts", ".mts", ".cts"} }

// Open loads the file in a Node process. The error is also a gstorm.Problems if Node is missing or too old.
func (a Adapter) Open(ctx context.Context, r adapters.Request) (adapters.Session, error) {
	node := interpreter()
	path, err := node.Find()
	if err != nil {
		return nil, err
	}
	return adapters.Interpreted{
		Library: Library(),
		Command: []string{path}, Program: path,
		Limit:   a.Limit,
		Explain: func(ctx context.Context) error { return node.TooOld(ctx, path) },
		Debug:   func(_ context.Context, port int) ([]string, string, error) { return debugger(path, port) },
	}.Open(ctx, r)
}

func interpreter() adapters.Interpreter {
	return adapters.Interpreter{
		Language: "Node.js", Programs: []string{"node", "nodejs"}, Variable: "GSTORM_NODE",
		Version: []string{"-p", "process.versions.node"}, Oldest: [2]int{18, 0},
		Package: "nodejs", Site: "https://nodejs.org/en/download",
	}
}

// debugger returns a command that starts Node with its built-in inspector.
func debugger(path string, port int) (command []string, attach string, err error) {
	at := fmt.Sprintf("127.0.0.1:%d", port)
	return []string{path, "--inspect-brk=" + at}, "node inspect " + at + ", or chrome://inspect in a browser", nil
}

// Library returns gstorm's library for Node.
func Library() adapters.Library {
	return adapters.Library{Language: "JavaScript", Files: embedded, Boot: "lib/boot.js", Variable: "GSTORM_NODE_LIB"}
}
