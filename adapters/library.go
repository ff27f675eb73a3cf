package adapters

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/gstorm/gstorm"
)

// Library is gstorm's library for a language. It is embedded in gstorm and written to disk, where the interpreter can
// read it.
type Library struct {
	// Language is its name for people.
	Language string
	// Files has the files of the library.
	Files fs.FS
	// Boot is the file that the interpreter runs. Every copy of the library has it.
	Boot string
	// Variable is the environment variable that names a directory with another copy, for developers of the library.
	Variable string
	// Bytecode names a directory that only the cached copy has, for the library's compiled files; "": none.
	Bytecode string
}

// Open returns the copy that the environment variable names, or else the one in the user's cache directory, which it
// creates if necessary. If the cache can't be written, Open creates a temporary copy. The caller must close the copy.
func (l Library) Open() (LibraryCopy, error) {
	if dir := os.Getenv(l.Variable); dir != "" {
		return l.named(dir)
	}
	dir, cacheErr := l.cached()
	if cacheErr == nil {
		return LibraryCopy{dir: dir, boot: l.Boot}, nil
	}
	dir, err := os.MkdirTemp("", "gstorm-"+l.name()+"-")
	if err != nil {
		return LibraryCopy{}, fmt.Errorf("put %s library on disk: %w", l.Language, errors.Join(cacheErr, err))
	}
	private := LibraryCopy{dir: dir, boot: l.Boot, private: true}
	if err := place(l.Files, dir); err != nil {
		private.Close()
		return LibraryCopy{}, fmt.Errorf("put %s library on disk: %w", l.Language, errors.Join(cacheErr, err))
	}
	return private, nil
}

// name returns the language as part of directory names.
func (l Library) name() string { return strings.ToLower(l.Language) }

func (l Library) named(dir string) (LibraryCopy, error) {
	if _, err := os.Stat(filepath.Join(dir, filepath.FromSlash(l.Boot))); err != nil {
		return LibraryCopy{}, gstorm.Problems{{
			Severity: gstorm.Error,
			Message:  fmt.Sprintf("%s is %s, which is not gstorm's %s library: it has no %s", l.Variable, dir, l.Language, l.Boot),
			Hint:     "unset it to use the library that is built in",
		}}
	}
	return LibraryCopy{dir: dir, boot: l.Boot}, nil
}

// cached returns the cache directory of this version of the library, which is named after the hash of its content. It
// replaces missing or damaged files.
func (l Library) cached() (string, error) {
	cache, err := os.UserCacheDir()
	if err != nil {
		return "", err
	}
	hash, err := contentHash(l.Files)
	if err != nil {
		return "", err
	}
	dir := filepath.Join(cache, "gstorm", l.name()+"-"+hash)
	_ = os.MkdirAll(filepath.Join(dir, l.Bytecode), 0o755) // a read-only cache works without it
	return dir, place(l.Files, dir)
}

// LibraryCopy is a directory with a Library.
type LibraryCopy struct {
	dir     string
	boot    string
	private bool // temporary: Close removes it
}

// Boot returns the path of the file that the interpreter runs.
func (c LibraryCopy) Boot() string { return filepath.Join(c.dir, filepath.FromSlash(c.boot)) }

// Dir returns the directory of the library.
func (c LibraryCopy) Dir() string { return c.dir }

// Close removes a temporary copy. It ignores errors, because the system cleans its directory for temporary files.
func (c LibraryCopy) Close() {
	if c.private {
		_ = os.RemoveAll(c.dir)
	}
}

// contentHash returns a hash of the names and contents of all files.
func contentHash(source fs.FS) (string, error) {
	hash := sha256.New()
	err := eachFile(source, func(name string, content []byte) error {
		_, err := fmt.Fprintf(hash, "%q %d\n%s", name, len(content), content)
		return err
	})
	return fmt.Sprintf("%x", hash.Sum(nil)[:8]), err
}

// place writes every file of source to dir. Each file is replaced atomically, and correct files are not touched, so
// several processes can do this at once while others use the files.
func place(source fs.FS, dir string) error {
	return eachFile(source, func(name string, content []byte) error {
		file := filepath.Join(dir, filepath.FromSlash(name))
		if there, err := os.ReadFile(file); err == nil && bytes.Equal(there, content) {
			return nil
		}
		if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
			return err
		}
		return replace(file, content)
	})
}

// replace writes a temporary file and renames it to file.
func replace(file string, content []byte) error {
	temp, err := os.CreateTemp(filepath.Dir(file), ".new-*")
	if err != nil {
		return err
	}
	_, err = temp.Write(content)
	err = errors.Join(err, temp.Chmod(0o644), temp.Close())
	if err == nil {
		err = os.Rename(temp.Name(), file)
	}
	if err != nil {
		return errors.Join(err, os.Remove(temp.Name()))
	}
	return nil
}

// eachFile calls f with every file of source, ordered by name.
func eachFile(source fs.FS, f func(name string, content []byte) error) error {
	return fs.WalkDir(source, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := fs.ReadFile(source, name)
		if err != nil {
			return err
		}
		return f(name, content)
	})
}
