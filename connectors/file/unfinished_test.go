package file

import (
	"errors"
	"fmt"
	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"
)

func TestAFollowedJSONObjectNeedsNoLineBreak(t *testing.T) {
	followWith(t, "json_lines", map[string]string{"a.log": `{"id":"1"}`}, map[string]any{"fields": []any{"id"}}, func(f *follower) {
		f.has("1")
		add(t, f.path("a.log"), "\n"+`{"id":"2"`)
		f.has()
		add(t, f.path("a.log"), "\n")
		f.has()
		add(t, f.path("a.log"), "}")
		f.has("2")
	})
}

func TestAFinishedFileNeedsNoLineBreak(t *testing.T) {
	files := map[string]string{"a.log": "1\n2", "b.log": "only"}
	follow(t, files, map[string]any{"finished_after": 90}, func(f *follower) {
		for name, age := range map[string]time.Duration{"a.log": 10 * time.Second, "b.log": 0} { // the clock is virtual
			if err := os.Chtimes(f.path(name), time.Time{}, time.Now().Add(-age)); err != nil {
				f.Fatal(err)
			}
		}
		f.pass(75 * time.Second)
		f.has("1")
		f.pass(5 * time.Second)
		f.has("2")
		f.pass(10 * time.Second)
		f.has("only")
	})
}

func TestARunWithoutFollowLeavesALineThatIsBeingWritten(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux tells whether a file has a writer")
	}
	for _, builtin := range []string{"lines", "csv"} {
		path, s := filepath.Join(t.TempDir(), "upload.txt"), stored{}
		upload, err := os.Create(path)
		if err != nil {
			t.Fatal(err)
		}
		options := map[string]any{"path": path}
		if builtin == "csv" {
			options["fields"], options["header"] = []string{"amount"}, false
		}
		var all []string
		for i, part := range []string{"100\n2", "00\n3", "00"} {
			_, err := upload.WriteString(part)
			if i == 2 {
				err = errors.Join(err, upload.Close())
			}
			task := connectortest.Task(t, 0, 1)
			task.Commits = true
			rows, failed := s.runAs(t, build(t, gstorm.SpoutKind, builtin, options).NewSpout(), -1, task)
			if err := errors.Join(err, failed); err != nil {
				t.Fatal(err)
			}
			for _, row := range rows {
				all = append(all, fmt.Sprint(row.Values[0]))
			}
		}
		if got := strings.Join(all, " "); got != "100 200 300" {
			t.Errorf("%s has read %s", builtin, got)
		}
	}
}

func TestHalfAJSONLineOfAnUnknownWriterIsLeftToTheNextRun(t *testing.T) {
	path, s := write(t, t.TempDir(), "app.log", ""), stored{}
	var all []any
	for _, part := range []string{`{"id":"1"}` + "\n" + `{"id`, `":"2"}`} {
		add(t, path, part)
		task := connectortest.Task(t, 0, 1)
		task.Commits = true
		options := map[string]any{"path": path, "fields": []string{"id"}, "on_error": "fail"}
		rows, err := s.runAs(t, build(t, gstorm.SpoutKind, "json_lines", options).NewSpout(), -1, task)
		if err != nil {
			t.Fatal(err)
		}
		for _, row := range rows {
			all = append(all, row.Values[0])
		}
	}
	if got := fmt.Sprint(all); got != "[1 2]" {
		t.Errorf("the runs have read %s", got)
	}
}

func TestAnObjectAfterNULBytesIsReadAndOtherTextNamesThem(t *testing.T) {
	for _, hole := range []int{100, 2 << 20} {
		for text, want := range map[string]int{`{"id":1}`: 2, "id": 0, "": 0} {
			path := write(t, t.TempDir(), "app.log", strings.Repeat(strings.Repeat("\x00", hole)+text+"\n", 2))
			rows, err := stored{}.run(t, build(t, gstorm.SpoutKind, "json_lines", map[string]any{"path": path, "on_error": "fail"}).NewSpout(), -1, 0, 1)
			if isNamed := strings.Contains(fmt.Sprint(err), ">>"); len(rows) != want || isNamed != (want == 0) {
				t.Errorf("%q after %d bytes gives %d rows, and the error %.300v", text, hole, len(rows), err)
			}
		}
	}
}

func TestALineOfAnUnknownWriterIsLeftIfTheOtherFilesEndWithALineBreak(t *testing.T) {
	defer func(usual func(string) (bool, bool)) { writerOf = usual }(writerOf)
	writerOf = func(string) (bool, bool) { return false, false }
	dir, s := t.TempDir(), stored{}
	for name, text := range map[string]string{"1.txt": "1\n", "2.txt": "2\n", "3.txt": ""} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, step := range []struct{ added, want string }{{"3\n12", "1 2 3"}, {"50\n", "1250"}, {"4", ""}, {"00\n", "400"}} {
		add(t, filepath.Join(dir, "3.txt"), step.added)
		task := connectortest.Task(t, 0, 1)
		task.Commits = true
		rows, err := s.runAs(t, build(t, gstorm.SpoutKind, "lines", map[string]any{"path": filepath.Join(dir, "*.txt")}).NewSpout(), -1, task)
		var lines []string
		for _, row := range rows {
			lines = append(lines, fmt.Sprint(row.Values[0]))
		}
		if got := strings.Join(lines, " "); err != nil || got != step.want {
			t.Fatalf("after %q the run gives %q and %v, want %q", step.added, got, err, step.want)
		}
	}
}

func TestAnUploadWithAWriterIsNotFinishedHoweverLongItPauses(t *testing.T) {
	defer func(usual func(string) (bool, bool)) { writerOf = usual }(writerOf)
	writerOf = func(string) (bool, bool) { return true, true }
	follow(t, map[string]string{"a.log": "1\n2"}, map[string]any{"finished_after": 2}, func(f *follower) {
		if err := os.Chtimes(f.path("a.log"), time.Time{}, time.Now()); err != nil { // the clock is virtual
			f.Fatal(err)
		}
		f.pass(10 * time.Second)
		f.has("1")
		add(t, f.path("a.log"), "5\n")
		f.has("25")
	})
}
