// Package reloaded decides which tables of SQL and flows are loaded again by difference, and how each query reads them.
//
// The spout of such a table emits changes. A query takes them in one of these ways:
//
//   - Its plan has the table as one with changes. That is preferred, unless the result would get another form than released programs expect.
//   - A lookup replaces and removes the rows itself.
//   - Steps without state get the new and the changed rows, and no deletes.
//   - Its state can't retract a row. The spout knows these queries, and reports a load with changed or deleted rows.
package reloaded

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/value/trait"
)

// isAsked reports whether the user has asked for reloads in the options of a spout.
func isAsked(options map[string]any) bool {
	return isTrue(options[history.ReloadOption]) || options[history.ReloadEveryOption] != nil
}

// Applies reports whether a built-in spout with some options is loaded again if its table has a key.
func Applies(builtin string, options map[string]any) bool {
	spout := trait.OfSpout(builtin)
	scans := spout.Has(trait.Scans) || spout.Has(trait.ScansIfOnce) && isTrue(options["once"])
	isExport := readsRecords(builtin, options) && !IsLog(builtin, options)
	return scans && !isRefused(options) || isExport
}

// IsLog reports whether such a spout reads several files or the objects of a bucket, whose rows only replace each other. They are not loaded again unless that is asked, because
// jobs archive such files. One file is a log if the user has turned reloads off.
func IsLog(builtin string, options map[string]any) bool {
	paths := plan.Names(options["path"])
	isOneFile := len(paths) == 1 && isSingleFile(paths[0])
	return readsRecords(builtin, options) && (isRefused(options) || !isOneFile && !isAsked(options))
}

// MayBeExports is IsLog for files of which the user has not said what they are.
func MayBeExports(builtin string, options map[string]any) bool {
	return IsLog(builtin, options) && !isRefused(options)
}

// LogWarning returns the warning for a table for which MayBeExports holds, and its hint.
func LogWarning(table string) (message, hint string) {
	return "the files of " + table + " are a log of changes, so a row that a later file lacks is not deleted",
		"if each file is a whole export, write it under one name, or set the option reload to true and remove the former ones; otherwise set it to false"
}

// readsRecords reports whether a spout reads the rows of a table from the beginning of its files.
func readsRecords(builtin string, options map[string]any) bool {
	spout := trait.OfSpout(builtin)
	hasFiles := spout.Has(trait.Files) || spout.Has(trait.Objects)
	hasRows := hasFiles && !spout.Has(trait.OwnFields) && options["envelope"] == nil
	readsAll := options["start"] != "end" && !slices.Contains(plan.Names(options["path"]), "-")
	return hasRows && readsAll
}

func isRefused(options map[string]any) bool {
	return fmt.Sprint(options[history.ReloadOption]) == "false"
}

// isTrue takes the value of an option, which SQL has in quotes.
func isTrue(option any) bool { return fmt.Sprint(option) == "true" }

func isSingleFile(path string) bool {
	if info, err := os.Stat(path); err == nil {
		return !info.IsDir()
	}
	return !strings.ContainsAny(path, "*?[")
}
