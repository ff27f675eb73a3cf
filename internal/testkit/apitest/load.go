package apitest

import (
	"errors"
	"fmt"
	"go/ast"
	"go/build"
	"go/importer"
	"go/parser"
	"go/token"
	"go/types"
	"io"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

const module = "github.com/gstorm/gstorm"

// Importable type-checks the module in the directory root, as for Linux, and returns the packages that other modules can import,
// by their directory. It reads the module's files itself, because go test repeats a cached test only if files that it opened change.
func Importable(root string) (map[string]*types.Package, error) {
	l := &loader{files: token.NewFileSet(), sources: map[string]*build.Package{}, checked: map[string]*types.Package{}}
	if err := l.find(root); err != nil {
		return nil, err
	}
	if err := l.compileDependencies(root); err != nil {
		return nil, err
	}
	importable := map[string]*types.Package{}
	for name, source := range l.sources {
		if source.IsCommand() || len(source.GoFiles) == 0 || slices.Contains(strings.Split(name, "/"), "internal") {
			continue
		}
		p, err := l.Import(name)
		if err != nil {
			return nil, err
		}
		importable[path.Join(".", strings.TrimPrefix(name, module))] = p
	}
	return importable, nil
}

// loader imports the module's packages from source, and all others from the compiler's export data.
type loader struct {
	files    *token.FileSet
	sources  map[string]*build.Package
	checked  map[string]*types.Package
	compiled types.Importer
}

func (l *loader) find(root string) error {
	linux := build.Default
	linux.GOOS, linux.CgoEnabled = "linux", false
	return fs.WalkDir(os.DirFS(root), ".", func(dir string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.IsDir() {
			return err
		}
		_, noModule := os.Stat(filepath.Join(root, dir, "go.mod"))
		if name := entry.Name(); dir != "." && (noModule == nil || name == "testdata" || name == "bin" || name[0] == '.' || name[0] == '_') {
			return fs.SkipDir
		}
		source, err := linux.ImportDir(filepath.Join(root, dir), 0)
		if _, none := errors.AsType[*build.NoGoError](err); none {
			return nil
		}
		l.sources[path.Join(module, dir)] = source
		return err
	})
}

func (l *loader) compileDependencies(root string) error {
	outside := map[string]bool{}
	for _, source := range l.sources {
		for _, name := range source.Imports {
			if l.sources[name] == nil {
				outside[name] = true
			}
		}
	}
	list := exec.Command("go", append([]string{"list", "-trimpath", "-export", "-f", "{{.ImportPath}}={{.Export}}"}, slices.Sorted(maps.Keys(outside))...)...)
	var problems strings.Builder
	list.Dir, list.Stderr = root, &problems
	out, err := list.Output()
	if err != nil {
		return fmt.Errorf("go list: %w: %s", err, &problems)
	}
	exports := map[string]string{}
	for line := range strings.Lines(string(out)) {
		name, file, _ := strings.Cut(strings.TrimSpace(line), "=")
		exports[name] = file
	}
	l.compiled = importer.ForCompiler(l.files, "gc", func(name string) (io.ReadCloser, error) { return os.Open(exports[name]) })
	return nil
}

// Import implements types.Importer.
func (l *loader) Import(name string) (*types.Package, error) {
	source := l.sources[name]
	if source == nil {
		return l.compiled.Import(name)
	}
	if p := l.checked[name]; p != nil {
		return p, nil
	}
	var files []*ast.File
	for _, file := range source.GoFiles {
		parsed, err := parser.ParseFile(l.files, filepath.Join(source.Dir, file), nil, parser.SkipObjectResolution)
		if err != nil {
			return nil, err
		}
		files = append(files, parsed)
	}
	p, err := (&types.Config{Importer: l, IgnoreFuncBodies: true}).Check(name, l.files, files, nil)
	l.checked[name] = p
	return p, err
}
