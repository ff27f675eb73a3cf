// Package programtest builds gstorm's programs for tests that start them.
package programtest

import (
	"bytes"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
)

// Gstorm returns the path of gstorm, compiled as `make build` does. It has no race detector, which would make it too slow for whole
// clusters. The program is in Go's build cache, so the tests of all packages together link it once. They must not change the file.
var Gstorm = sync.OnceValues(func() (string, error) { return build("gstorm") })

// Bridge returns the path of gstorm-bridge in the same way.
var Bridge = sync.OnceValues(func() (string, error) { return build("gstorm-bridge") })

// Variable names a directory in which both programs are already built from the current source. Gstorm and Bridge then return those,
// which spares each package seconds of asking Go whether they are up to date.
const Variable = "GSTORM_TEST_PROGRAMS"

func build(name string) (string, error) {
	if dir := os.Getenv(Variable); dir != "" {
		return exec.LookPath(filepath.Join(dir, name))
	}
	program := "github.com/gstorm/gstorm/cmd/" + name
	if err := dependOn(program); err != nil {
		return "", fmt.Errorf("build %s: %w", name, err)
	}
	for range 2 { // go run names a temporary file if it had to link the program, and the file in the cache from then on
		path, err := goTool("run", "-trimpath", "-exec", "echo", program)
		if err != nil {
			return "", fmt.Errorf("build %s: %w", name, err)
		}
		if _, err := os.Stat(path); err == nil {
			return path, nil
		}
	}
	return "", fmt.Errorf("build %s: the program is not in Go's build cache", name)
}

// sources is a template for go list. It prints go.mod, and the directory and the files of each package of this module.
const sources = `{{if and .Module .Module.Main}}{{println .Module.GoMod}}{{println .Dir}}` +
	`{{range .GoFiles}}{{$.Dir}}/{{println .}}{{end}}{{range .EmbedFiles}}{{$.Dir}}/{{println .}}{{end}}{{end}}`

// dependOn makes go test discard the cached result of the running test when the source of a program changes. go test records the files
// that the test's own process reads or stats after TestMain has called m.Run, but not those that the compiler reads for it.
func dependOn(program string) error {
	files, err := goTool("list", "-deps", "-f", sources, program)
	if err != nil {
		return err
	}
	for file := range strings.FieldsFuncSeq(files, func(r rune) bool { return r == '\n' }) {
		if _, err := os.Stat(file); err != nil {
			return err
		}
	}
	return nil
}

// goTool runs the go command and returns its output.
func goTool(args ...string) (string, error) {
	cmd := exec.Command("go", args...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%w\n%s", err, stderr.String())
	}
	return strings.TrimSpace(string(out)), nil
}
