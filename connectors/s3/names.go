package s3

import (
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/gstorm/gstorm/connectors/internal/columnar"
	"github.com/gstorm/gstorm/internal/sys/fileglob"
)

// This file decides which objects the spout reads.

// filter reports whether a listing includes an object.
type filter func(name string, size int64) bool

// scratch matches the names of the directories and objects in which writers keep uncommitted rows and their own records. Spark and Hadoop skip
// all names that begin with _, but random names of data do that too.
var scratch = regexp.MustCompile(`^(?:` + strings.Join([]string{
	`_temporary`, `_SUCCESS`, `__magic`, `__magic_job-.*`, `.*\._COPYING_`, // Hadoop
	`_spark_metadata`, `_delta_log`, `_started_.*`, `_committed_.*`, // Spark and Databricks
	`_tmp\..*`, `_task_tmp\..*`, // Hive
	`_.*_tmp_[0-9a-f-]{36}`, // Flink
}, "|") + `)$`)

// isScratch reports whether a segment of a name belongs to a writer.
func isScratch(segment string) bool {
	if strings.HasPrefix(segment, ".") { // such as .spark-staging-ID
		return segment != "." && segment != ".."
	}
	mayMatch := strings.HasPrefix(segment, "_") || strings.HasSuffix(segment, "_") // saves time in each listing
	return mayMatch && scratch.MatchString(segment)
}

// hasScratchBelow reports whether a name has a writer's segment, other than those that the prefix asks for.
func hasScratchBelow(prefix, name string) bool {
	directory, begun := path.Split(prefix)
	below := strings.TrimPrefix(name, directory)
	if isScratch(begun) || begun == "." {
		_, below, _ = strings.Cut(below, "/")
	}
	for segment := range strings.SplitSeq(below, "/") {
		if isScratch(segment) {
			return true
		}
	}
	return false
}

// isData is the filter of the objects that the spout reads. An empty object may be a placeholder, so it is new when it gets content.
func (b *bucket) isData(name string, size int64) bool {
	return size > 0 && b.isCandidate(name) && !hasScratchBelow(b.values.Text("prefix"), name) && !fileglob.IsUnfinished(name)
}

// isCandidate reports whether a name is neither a directory, nor gstorm's own, nor hidden among Parquet.
func (b *bucket) isCandidate(name string) bool {
	if strings.HasPrefix(name, folder) || strings.HasSuffix(name, "/") {
		return false
	}
	below := strings.TrimPrefix(name, path.Dir(b.values.Text("prefix"))+"/")
	return b.values.Text("format") != parquet || !slices.ContainsFunc(strings.Split(below, "/"), columnar.Hidden)
}
