package report

import (
	"regexp"
	"slices"
	"strings"
)

// bugClasses are the exceptions that a mistake in the program causes, so that waiting does not help. Subclasses have other
// names, such as those of a JSON parser that has read an error page, and are not among them.
var bugClasses = slices.Concat(
	[]string{"NameError", "TypeError", "KeyError", "IndexError", "RangeError", "ZeroDivisionError", "NotImplementedError"},
	[]string{"NoMethodError", "ArgumentError", "FrozenError", "FloatDomainError", "LocalJumpError", "LoadError", "SystemStackError"}, // Ruby
	[]string{"NoMatchingPatternError", "NoMatchingPatternKeyError", "Date::Error", "ActiveModel::UnknownAttributeError"},
	[]string{"AttributeError", "UnboundLocalError", "ValueError", "ImportError", "ModuleNotFoundError", "RecursionError"}, // Python
	[]string{"AssertionError", "InvalidOperation", "DivisionByZero", "FrozenInstanceError"},
	[]string{"ReferenceError"}, // JavaScript
	[]string{"DefinitionError", "NotAvailableError", "EmitError", "StateError", "NoTupleError"}, // gstorm's libraries
)

// namedClass finds the class in the summary of an error of the classic protocol, which has no field for it.
var namedClass = regexp.MustCompile(`\b\w+Error\b`)

// IsBug reports whether an error that a process has reported is a mistake in its program, as opposed to an outage. class is "" if
// the library does not send it. In doubt it returns false.
func IsBug(class, text string) bool {
	line := SummaryLine(text)
	switch {
	case class == "panic":
		return strings.Contains(line, "runtime error: ") || strings.Contains(line, "interface conversion: ") || strings.Contains(line, "nil map")
	case class == "":
		class = namedClass.FindString(line)
	}
	// The fetch of Node.js rejects with a TypeError when the network fails.
	if class == "TypeError" && (strings.Contains(line, "fetch failed") || strings.Contains(line, "terminated")) {
		return false
	}
	return slices.Contains(bugClasses, strings.TrimPrefix(class, "Gstorm::"))
}
