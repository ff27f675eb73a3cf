package logname

import (
	"cmp"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"
)

var (
	digits = regexp.MustCompile(`\d+`)
	date   = regexp.MustCompile(`20\d\d-?[01]\d-?[0-3]\d`)
)

// Age is what shows when a file of a log was written.
type Age struct {
	Name       string
	Generation int  // as in File
	Begun      bool // it was read before the spout has found the files that are not
	Compressed bool
	Modified   time.Time
}

// Compare returns a negative number if a was written before b, which is of the same log.
//
// Names decide only by their dates, because some programs count up and others down. Modification times come late, because compression can
// change them.
func Compare(a, b Age) int {
	dateOfA, dateOfB := infix.FindString(Unrotated(a.Name)), infix.FindString(Unrotated(b.Name))
	if dateOfA != "" && dateOfB != "" { // winston adds a number after the extension, which begins again on each day
		if order := compareNumbers(numbersOf(dateOfA), numbersOf(dateOfB)); order != 0 {
			return order
		}
		a.Generation, b.Generation = 0, 0
	}
	addedToA, addedToB := rotationOf(a.Name), rotationOf(b.Name)
	if order := cmp.Or(cmp.Compare(a.Generation, b.Generation), trueFirst(addedToA != "", addedToB != "")); order != 0 {
		return order
	}
	byNumbers := compareNumbers(numbersOf(addedToA), numbersOf(addedToB))
	if date.MatchString(addedToA) && date.MatchString(addedToB) {
		return byNumbers
	}
	if setAside.MatchString(a.Name) || setAside.MatchString(b.Name) { // such a file is never compressed, however old it is
		return cmp.Or(a.Modified.Compare(b.Modified), trueFirst(a.Begun, b.Begun))
	}
	return cmp.Or(trueFirst(a.Begun, b.Begun), trueFirst(a.Compressed, b.Compressed), a.Modified.Compare(b.Modified), -byNumbers)
}

// rotationOf returns the number or date that rotation has added to a name; "": there is none.
func rotationOf(name string) string {
	name = Uncompressed(name)
	if added := name[len(Unrotated(name)):]; added != "" {
		return added
	}
	if added := prefix.FindString(filepath.Base(name)); added != "" {
		return added
	}
	if added := infix.FindString(name); added != "" {
		return added
	}
	_, _, number := numbered(name)
	return number
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	}
	return 1
}

func numbersOf(name string) []string { return digits.FindAllString(name, -1) }

// compareNumbers compares lists of decimal numbers of any length.
func compareNumbers(a, b []string) int {
	return slices.CompareFunc(a, b, func(a, b string) int {
		a, b = strings.TrimLeft(a, "0"), strings.TrimLeft(b, "0")
		return cmp.Or(cmp.Compare(len(a), len(b)), cmp.Compare(a, b))
	})
}
