// Package logname knows the names that log rotation gives to files.
package logname

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
)

var (
	// suffix matches what log rotation adds to a name: a number or a date, and the extension of a compressed file.
	suffix = regexp.MustCompile(`(\.\d+|[._-]\d{4}[\d._:T-]*)?(\.gz|\.zst)?$`)
	// infix matches a date before the extension, as in app-2026-03-02.log.gz. Other numbers there are often those of processes or ports.
	infix = regexp.MustCompile(`[._-]20\d\d-?[01]\d-?[0-3]\d[\d._:T-]*?(\.[A-Za-z]+?)(\.gz|\.zst)?$`)
)

// mostLinks is how many symbolic links in a row are followed.
const mostLinks = 40

// Unrotated returns the name that a file had before a rotation that has added a suffix.
func Unrotated(name string) string { return name[:suffix.FindStringIndex(name)[0]] }

// original returns the name that a file had before any rotation.
func original(name string) string {
	if log := Unrotated(name); log != strings.TrimSuffix(strings.TrimSuffix(name, ".gz"), ".zst") {
		return log
	}
	return Unrotated(infix.ReplaceAllString(name, "$1"))
}

// Derived reports whether a name looks like that of a copy, as app.log.1, app.log.2.gz and app-old.log do for app.log.
func Derived(name, source string) bool {
	stem := filepath.Base(source)
	if end := strings.IndexAny(stem, "._-"); end > 0 && !strings.HasPrefix(filepath.Base(name), stem[:end]) {
		return false // quickly, because thousands of files may be compared with each other
	}
	base, root := filepath.Base(name), Unrotated(filepath.Base(source))
	rest, ok := strings.CutPrefix(base, strings.TrimSuffix(root, filepath.Ext(root)))
	extendsStem := ok && strings.IndexAny(rest, "._-") == 0
	isAnotherName := name != source && base != root
	return extendsStem && isAnotherName
}

// File is a file that does not match a pattern, but did before its rotation.
type File struct {
	Name string
	Log  string // its former name, unless that is Unrotated(Name)
}

// Rotated returns the rotated files of a pattern. A symbolic link has the rotated files of its target.
func Rotated(pattern string) (found []File) {
	pattern = filepath.Clean(pattern)
	matches := func(name string) bool {
		ok, _ := filepath.Match(pattern, name) // a name that is not a valid pattern has no matches
		return ok
	}
	names, _ := filepath.Glob(strings.TrimSuffix(pattern, filepath.Ext(pattern)) + "*")
	for _, name := range names {
		if matches(name) {
			found = append(found, rotatedTargets(name)...)
		} else if matches(Unrotated(name)) {
			found = append(found, File{Name: name})
		} else if log := original(name); matches(log) {
			found = append(found, File{name, log})
		}
	}
	return found
}

// rotatedTargets returns the files to which a symbolic link has led before: its target was renamed, or the link was moved on to the
// file of the next day.
func rotatedTargets(link string) (found []File) {
	target := TargetOf(link)
	if target == link {
		return nil
	}
	directory, current := filepath.Split(target)
	log := original(current)
	movesOn := log != current
	if selectsOneFile := movesOn && original(link) != link; selectsOneFile {
		return nil
	}
	entries, _ := os.ReadDir(filepath.Dir(target)) // a directory that is gone has no files
	stem := strings.TrimSuffix(log, filepath.Ext(log))
	for _, e := range entries {
		name := e.Name()
		isOfLog := name != current && strings.HasPrefix(name, stem) && original(name) == log
		if isEarlier := !movesOn || name < current; isOfLog && isEarlier {
			found = append(found, File{directory + name, link})
		}
	}
	return found
}

// TargetOf returns the path to which a symbolic link leads, also if no file is there. Any other name is its own target.
func TargetOf(name string) string {
	for range mostLinks {
		target, err := os.Readlink(name)
		if err != nil {
			break
		}
		if !filepath.IsAbs(target) {
			directory, err := filepath.EvalSymlinks(filepath.Dir(name)) // the target may begin with ..
			if err != nil {
				break
			}
			target = filepath.Join(directory, target)
		}
		name = target
	}
	return name
}
