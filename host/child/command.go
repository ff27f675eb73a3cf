package child

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
)

// printsFD is the file descriptor of the pipe for the component's own output, and printsEnv the variable that names it to the
// child. A child that does not know it just has one more open descriptor.
const (
	printsFD  = "3"
	printsEnv = "GSTORM_STDOUT_FD"
)

// socketFD is the file descriptor of a preloader's socket.
const socketFD = "4"

// environment returns the child's environment: the host's, changed by the Spec, the child's mark, and settings that avoid known
// problems of interpreters.
func environment(host []string, s *Spec, mark string) []string {
	env := make(map[string]string, len(host)+len(s.Env)+5)
	for _, entry := range host {
		if name, value, ok := strings.Cut(entry, "="); ok && (s.Inherit == nil || s.Inherit(name)) {
			env[name] = value
		}
	}
	if s.Dir != "" {
		if dir, err := filepath.Abs(s.Dir); err == nil {
			env["PWD"] = dir
		}
	}
	path := env["PATH"]
	for name, value := range s.Env {
		env[name] = value
	}
	if more := s.Env["PATH"]; more != "" && path != "" {
		env["PATH"] = path + ":" + more
	} else {
		env["PATH"] = path + more
	}
	// Without a locale, old interpreters read their input as Latin-1 or reject everything but ASCII.
	if env["LC_ALL"] == "" && env["LC_CTYPE"] == "" && env["LANG"] == "" {
		env["LC_ALL"] = utf8Locale()
	}
	// Otherwise text that Python wrote to stderr before it was killed would be lost in its buffer.
	if env["PYTHONUNBUFFERED"] == "" {
		env["PYTHONUNBUFFERED"] = "1"
	}
	env[printsEnv], env[markEnv] = printsFD, mark

	list := make([]string, 0, len(env))
	for name, value := range env {
		list = append(list, name+"="+value)
	}
	slices.Sort(list)
	return list
}

func utf8Locale() string {
	if runtime.GOOS == "darwin" { // has no C.UTF-8
		return "en_US.UTF-8"
	}
	return "C.UTF-8"
}

// lookup finds a program as a shell in the directory dir would. The kernel resolves names with a slash.
func lookup(name, path, dir string) (string, error) {
	if strings.Contains(name, "/") {
		return name, nil
	}
	notFound := exec.ErrNotFound
	for _, entry := range filepath.SplitList(path) {
		if !filepath.IsAbs(entry) {
			entry = filepath.Join(dir, entry)
		}
		file := filepath.Join(entry, name)
		info, err := os.Stat(file)
		if err != nil || info.IsDir() {
			continue
		}
		if info.Mode()&0o111 != 0 {
			return filepath.Abs(file) // the kernel would resolve a relative path from dir
		}
		notFound = fs.ErrPermission
	}
	return "", notFound
}

// variable returns the value of a variable in an environment list.
func variable(env []string, name string) string {
	for _, entry := range env {
		if value, ok := strings.CutPrefix(entry, name+"="); ok {
			return value
		}
	}
	return ""
}

// shellLine returns the command as it would be typed in a shell, for people.
func shellLine(command []string) string {
	quoted := make([]string, len(command))
	for i, arg := range command {
		quoted[i] = arg
		if arg == "" || strings.ContainsAny(arg, " \t\n'\"\\$&|;<>()*?[]#~`!{}") {
			quoted[i] = "'" + strings.ReplaceAll(arg, "'", `'\''`) + "'"
		}
	}
	return strings.Join(quoted, " ")
}

// checkDir returns what is wrong with a working directory, or nil.
func checkDir(dir string) error {
	if dir == "" {
		return nil
	}
	info, err := os.Stat(dir)
	if err == nil && !info.IsDir() {
		return errors.New("is not a directory")
	}
	if errors.Is(err, fs.ErrNotExist) {
		return errors.New("does not exist")
	}
	return err
}
