// Package logname knows the names that log rotation gives to files.
package logname

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/gstorm/gstorm/internal/sys/fileglob"
)

// setAsideMark is what logrotate adds to a rotated file that is in the way of another, as after a change of its configuration.
const setAsideMark = `-\d{10}\.backup`

var (
	// compressedEnd matches the end of a name, with the extension of a compressed file if it has one.
	compressedEnd = `(` + strings.ReplaceAll(strings.Join(fileglob.CompressedEndings, "|"), ".", `\.`) + `)?$`

	setAside = regexp.MustCompile(`\.\d+` + setAsideMark + `$`)
	digit    = regexp.MustCompile(`\d`)
	// suffix matches what log rotation adds to a name: a number or a date, and the extension of a compressed file.
	suffix = regexp.MustCompile(`(\.\d+(?:` + setAsideMark + `)?|[._-]\d{4}[\d._:T-]*)?` + compressedEnd)
	// infix matches a date before the extension, as in app-2026-03-02.log.gz, or app__2026-03-02.log of pm2. Other numbers there are often those of processes or ports.
	infix = regexp.MustCompile(`(?:__|[._-])20\d\d-?[01]\d-?[0-3]\d[\d._:T-]*?(\.[A-Za-z]+?)` + compressedEnd)
	// prefix matches the date, time and number that rotating-file-stream puts before a name, as in 20260302-0000-01-app.log.
	prefix = regexp.MustCompile(`^20\d\d[01]\d[0-3]\d-\d{4}-\d{2,}-`)
	// counter matches the last part of a name with a number before the extension, as in app.1.log, app-1.log and app1.log.
	counter = regexp.MustCompile(`^(.*?[^._-])([._-]?)(\d+)(\.[A-Za-z]+)$`)
)

// mostLinks is how many symbolic links in a row are followed.
const mostLinks = 40

// Unrotated returns the name that a file had before a rotation that has added a suffix.
func Unrotated(name string) string { return name[:suffix.FindStringIndex(name)[0]] }

// Uncompressed returns the name that a file had before its compression.
func Uncompressed(name string) string { return fileglob.Uncompressed(name) }

// numbered splits a name with a number before its extension. log is the name without it, and series has # in its place. All are "" for other names.
func numbered(name string) (log, series, number string) {
	directory, base := filepath.Split(Uncompressed(name))
	parts := counter.FindStringSubmatch(base)
	if parts == nil {
		return "", "", ""
	}
	stem, separator, extension := directory+parts[1], parts[2], parts[4]
	return stem + extension, stem + separator + "#" + extension, parts[3]
}

// SeriesOf returns what names that differ only in the number before their extension have in common; "": the name has no such number.
func SeriesOf(name string) string {
	_, series, _ := numbered(name)
	return series
}

// Base returns the name of the log that a file may be a rotated file of, and the series if only a number before the extension suggests that.
func Base(name string) (log, series string) {
	if log := original(name); log != Uncompressed(name) {
		return log, ""
	}
	log, series, _ = numbered(name)
	return log, series
}

// original returns the name that a file had before any rotation.
func original(name string) string {
	if log := Unrotated(name); log != Uncompressed(name) {
		return log
	}
	if directory, base := filepath.Split(name); prefix.MatchString(base) {
		return directory + Uncompressed(prefix.ReplaceAllString(base, ""))
	}
	return Unrotated(infix.ReplaceAllString(name, "$1"))
}

// Derived reports whether a name looks like that of a copy, as app.log.1, app.log.2.gz and app-old.log do for app.log.
func Derived(name, source string) bool {
	stem := filepath.Base(source)
	if hasPrefixedName(name, stem) {
		return true
	}
	if end := strings.IndexAny(stem, "._-"); end > 0 && !strings.HasPrefix(filepath.Base(name), stem[:end]) {
		return false // quickly, because thousands of files may be compared with each other
	}
	base, root := filepath.Base(name), Unrotated(filepath.Base(source))
	rest, ok := strings.CutPrefix(base, strings.TrimSuffix(root, filepath.Ext(root)))
	extendsStem := ok && strings.IndexAny(rest, "._-") == 0
	isAnotherName := name != source && base != root
	return extendsStem && isAnotherName
}

// hasPrefixedName reports whether the last part of a name is that of a log after a prefix.
func hasPrefixedName(name, log string) bool {
	base := filepath.Base(name)
	return strings.HasPrefix(base, "20") && prefix.MatchString(base) && original(base) == log
}

// File is a file that does not match a pattern, but belongs to the log of one that does.
type File struct {
	Name string
	Log  string // the name that matches, unless that is Unrotated(Name)
	// Series is SeriesOf(Name) if the file may as well be another log, as worker1.log beside worker.log. Only a rotation to such a name tells.
	Series string
	// Generation orders the files to which a writer has moved on without renaming any. It is below 0 for the former targets of a link, and
	// above 0 for the files that follow the one that matches.
	Generation int
}

// IsLog reports whether a name alone says that its file is a log, and no export or upload.
func IsLog(name string) bool { return filepath.Ext(name) == ".log" }

// IsDated reports whether rotation has added a date to a name. Later rotations leave such a name as it is.
func IsDated(name string) bool { return date.MatchString(rotationOf(name)) }

// MovedAlike reports whether two files of a log have kept their names apart from compression, or have both got a suffix that is higher by
// the same number, as with logrotate. Each is given by its former and its present name.
func MovedAlike(formerA, presentA, formerB, presentB string) bool {
	if Uncompressed(formerA) == Uncompressed(presentA) {
		return Uncompressed(formerB) == Uncompressed(presentB)
	}
	number := func(name string) int {
		n, _ := strconv.Atoi(strings.TrimPrefix(Uncompressed(name)[len(Unrotated(name)):], ".")) // the log itself has 0
		return n
	}
	shift := number(presentA) - number(formerA)
	return shift > 0 && shift == number(presentB)-number(formerB)
}

// AreRotatedAlike reports whether two names have got their numbers or dates by the same rule.
func AreRotatedAlike(a, b string) bool {
	form := func(name string) string { return digit.ReplaceAllString(rotationOf(name), "0") }
	return form(a) == form(b)
}

// IsBackup reports whether a name is one under which editors and people keep the former version of a file.
func IsBackup(name string) bool {
	if setAside.MatchString(name) {
		return false
	}
	return strings.HasSuffix(name, "~") || slices.Contains([]string{".bak", ".backup", ".orig", ".save"}, filepath.Ext(name))
}

// Rotated returns the files of a pattern whose names show that they were rotated.
func Rotated(pattern string) []File {
	return slices.DeleteFunc(Find(pattern, nil, Links{}), func(f File) bool { return f.Series != "" || f.Generation > 0 })
}

// Find returns the other files of the logs that a pattern matches. A symbolic link has those of its targets. Find adds the pattern's links to
// next, with their origins in previous if these still hold.
func Find(pattern string, previous, next Links) (found []File) {
	pattern = filepath.Clean(pattern)
	matches := func(name string) bool {
		ok, _ := filepath.Match(pattern, name) // a name that is not a valid pattern has no matches
		return ok
	}
	names, _ := fileglob.Glob(strings.TrimSuffix(pattern, filepath.Ext(pattern)) + "*")
	if directory, base := filepath.Split(pattern); !strings.HasPrefix(base, "*") {
		prefixed, _ := fileglob.Glob(directory + "20*-" + base + "*")
		names = slices.Compact(slices.Sorted(slices.Values(append(names, prefixed...))))
	}
	for _, name := range names {
		if matches(name) {
			found = append(found, behindLink(name, previous, next)...)
		} else if matches(Unrotated(name)) {
			found = append(found, File{Name: name})
		} else if log := original(name); matches(log) {
			found = append(found, File{Name: name, Log: log})
		} else if log, series, number := numbered(name); series != "" && matches(log) {
			found = append(found, numberedFile(name, log, series, number, names))
		}
	}
	return found
}

// numberedFile returns a file with a number before its extension. Serilog renames nothing, so only the name shows that app_001.log follows
// app.log. A number without a leading zero may be a port, unless the one before it is among the sorted names too.
func numberedFile(name, log, series, number string, names []string) File {
	n, _ := strconv.Atoi(number) // a number that is too long is not Serilog's
	_, hasPrevious := slices.BinarySearch(names, strings.Replace(series, "#", fmt.Sprintf("%03d", n-1), 1))
	isSerilog := strings.HasSuffix(series, "_#.log") && len(number) >= 3 && n > 0
	if isSerilog && (number[0] == '0' || hasPrevious) {
		return File{Name: name, Log: log, Generation: n}
	}
	return File{Name: name, Log: log, Series: series}
}

// behindLink returns the files to which a symbolic link has led before, and notes its origin in next. Any other name has none.
func behindLink(link string, previous, next Links) []File {
	target := TargetOf(link)
	if target == link {
		return nil
	}
	found, isInSeries := passed(link, previous[link], target)
	if next[link] = previous[link]; !isInSeries {
		next[link] = target
	}
	return append(found, rotatedTargets(link, target)...)
}

// rotatedTargets returns the files beside a link's target that are of its log: the target was renamed, or the link was moved on to the
// file of the next day.
func rotatedTargets(link, target string) (found []File) {
	directory, current := filepath.Split(target)
	logOf := func(name string) string { return original(original(name)) } // winston adds a number to a name with a date
	log := logOf(current)
	movesOn := log != current
	if selectsOneFile := movesOn && original(link) != link; selectsOneFile {
		return nil
	}
	entries, _ := os.ReadDir(filepath.Dir(target)) // a directory that is gone has no files
	stem := strings.TrimSuffix(log, filepath.Ext(log))
	for _, e := range entries {
		name := e.Name()
		if name == current || !strings.HasPrefix(name, stem) {
			continue
		}
		if isEarlier := !movesOn || compareNumbers(numbersOf(name), numbersOf(current)) < 0; logOf(name) == log && isEarlier {
			found = append(found, File{Name: directory + name, Log: link})
		} else if of, series, _ := numbered(directory + name); of == target {
			found = append(found, File{Name: directory + name, Log: link, Series: series})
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
