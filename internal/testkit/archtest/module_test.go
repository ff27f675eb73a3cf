package archtest

import (
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/zip"
)

// TestTheModuleZipIsComplete checks that `go install MODULE/cmd/gstorm@VERSION` has all files. It compiles what is in the zip
// that Go makes of a repository. Go leaves out folders named vendor, symbolic links and nested modules, and refuses the whole
// module if a file name is not valid on some system or a file is too big. Everything that a package compiles or embeds must be in
// the zip.
func TestTheModuleZipIsComplete(t *testing.T) {
	root, err := filepath.Abs("../../..")
	if err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(filepath.Join(root, ".git")); err != nil {
		t.Skip("the module is made from a checkout, and this is none")
	}
	var files []zip.File
	for name := range strings.SplitSeq(output(t, root, "git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"), "\x00") {
		if _, err := os.Lstat(filepath.Join(root, name)); name != "" && err == nil {
			files = append(files, zipped{root, name})
		}
	}
	checked, err := zip.CheckFiles(files)
	if err != nil {
		t.Errorf("Go refuses to make a module of this repository: %v", err)
	}
	const form = `{{$dir := .Dir}}{{range .GoFiles}}{{$dir}}/{{.}}{{"\n"}}{{end}}{{range .EmbedFiles}}{{$dir}}/{{.}}{{"\n"}}{{end}}`
	needed := strings.Fields(output(t, root, "go", "list", "-f", form, "./..."))
	if len(needed) == 0 {
		t.Error("go list names no files")
	}
	for _, file := range needed {
		name, err := filepath.Rel(root, file)
		if err != nil {
			t.Fatal(err)
		}
		if name = filepath.ToSlash(name); !slices.Contains(checked.Valid, name) {
			t.Errorf("%s is compiled or embedded, but Go leaves it out of the module's zip%s", name, reason(checked, name))
		}
	}
}

// TestTheModuleCanBeInstalled checks go.mod, because Go refuses to install a program by version if its go.mod replaces or
// excludes modules.
func TestTheModuleCanBeInstalled(t *testing.T) {
	text, err := os.ReadFile("../../../go.mod")
	if err != nil {
		t.Fatal(err)
	}
	parsed, err := modfile.Parse("go.mod", text, nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(parsed.Replace)+len(parsed.Exclude) > 0 {
		t.Error("go.mod has replace or exclude directives: `go install` with a version refuses such a module")
	}
}

// zipped is a file of the repository, for package zip.
type zipped struct{ root, name string }

func (f zipped) Path() string                 { return f.name }
func (f zipped) Lstat() (os.FileInfo, error)  { return os.Lstat(filepath.Join(f.root, f.name)) }
func (f zipped) Open() (io.ReadCloser, error) { return os.Open(filepath.Join(f.root, f.name)) }

func reason(checked zip.CheckedFiles, name string) string {
	for _, left := range slices.Concat(checked.Omitted, checked.Invalid) {
		if left.Path == name {
			return ": " + left.Err.Error()
		}
	}
	return ""
}

func output(t *testing.T, folder, name string, args ...string) string {
	t.Helper()
	cmd := exec.Command(name, args...)
	cmd.Dir, cmd.Stderr = folder, t.Output()
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %s: %v", name, strings.Join(args, " "), err)
	}
	return string(out)
}
