// Package programtest builds gstorm's programs for tests that start them.
package programtest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
)

// Gstorm returns the path of gstorm, compiled as `make build` does. It has no race detector, which would make it too slow for whole
// clusters. The program is in Go's build cache, so the tests of all packages together link it once. They must not change the file.
var Gstorm = sync.OnceValues(func() (string, error) { return build("gstorm") })

// Bridge returns the path of gstorm-bridge in the same way.
var Bridge = sync.OnceValues(func() (string, error) { return build("gstorm-bridge") })

func build(name string) (string, error) {
	for range 2 { // go run names a temporary file if it had to link the program, and the file in the cache from then on
		cmd := exec.Command("go", "run", "-exec", "echo", "github.com/gstorm/gstorm/cmd/"+name)
		cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
		var stderr bytes.Buffer
		cmd.Stderr = &stderr
		out, err := cmd.Output()
		if err != nil {
			return "", fmt.Errorf("build %s: %w\n%s", name, err, stderr.String())
		}
		path := strings.TrimSpace(string(out))
		if _, err := os.Stat(path); err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("build %s: the program is not in Go's build cache", name)
}
