package views_test

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"runtime"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/gstorm/gstorm/internal/service/views"
	"github.com/gstorm/gstorm/internal/spill/spilltest"
)

// ask returns the answer as of the last commit.
func (s *store) ask(path string) string {
	mux := http.NewServeMux()
	for _, pattern := range views.Patterns {
		mux.Handle(pattern, views.Handler(s))
	}
	for ; ; runtime.Gosched() {
		w := httptest.NewRecorder()
		mux.ServeHTTP(w, httptest.NewRequest(http.MethodGet, views.Path+path, nil))
		if commit := w.Header().Get("Gstorm-Commit"); commit == "" || commit == strconv.FormatUint(s.number, 10) {
			return fmt.Sprint(w.Code, " ", w.Body)
		}
	}
}

func (s *store) close() {
	for _, table := range s.tables {
		table.Close()
	}
}

func TestASpilledViewHasTheSameAnswers(t *testing.T) {
	shapes, spilled := newStore(t).shapes, 0
	values := rapid.SampledFrom([]string{`"a"`, `"ab"`, `"a]"`, `"é"`, `7`, `70`, `[7]`})
	rapid.Check(t, func(t *rapid.T) {
		disk := &spilltest.Store{}
		want := &store{shapes: shapes, tables: map[string]*views.Table{}}
		got := &store{shapes: shapes, tables: map[string]*views.Table{}, spill: disk.Options(rapid.Int64Range(1, 8000).Draw(t, "budget"))}
		defer want.close()
		defer got.close()
		view := rapid.SampledFrom([]string{"cart", "counts"}).Draw(t, "view")
		for i := range rapid.IntRange(1, 12).Draw(t, "commits") {
			lines := rapid.SliceOfN(rapid.Custom(func(t *rapid.T) string {
				line := fmt.Sprintf("cart %s [%s]", rapid.SampledFrom([]string{"items", "value"}).Draw(t, "state"), values.Draw(t, "user"))
				if view == "counts" {
					line = fmt.Sprintf("counts - [%s,%s]", values.Draw(t, "tag"), values.Draw(t, "user"))
				}
				if rapid.IntRange(0, 2).Draw(t, "deleted") == 0 {
					return line
				}
				return fmt.Sprint(line, " ", i+1)
			}), 1, 12).Draw(t, "changes")
			want.commit(lines...)
			got.commit(lines...)
			for _, path := range []string{"", "?limit=2", "?prefix=a", "?prefix=7", "/a", "/7", "/ab/7", `?limit=3&after=["ab"]`, `?prefix=a&after=[7]`} {
				if want, got := want.ask(view+path), got.ask(view+path); want != got {
					t.Fatalf("%s: %s, want %s", path, got, want)
				}
			}
		}
		_, reads, writes := disk.Counts()
		spilled += reads + writes
	})
	if spilled == 0 {
		t.Error("nothing has spilled")
	}
}

func TestAViewNamesTheFaultsOfItsDisk(t *testing.T) {
	for want, fail := range map[string]func(*spilltest.Store, error){"gstorm.state.spill.dir": (*spilltest.Store).Fill, "no good": (*spilltest.Store).Break} {
		s, disk := newStore(t), &spilltest.Store{}
		fail(disk, errors.New("no good"))
		s.spill = disk.Options(1)
		s.commit(`cart value ["a"] 1`)
		if got := s.ask("cart/a"); got[0] != '5' || !strings.Contains(got, want) {
			t.Errorf("the answer is %s, want an error with %q", got, want)
		}
		s.close()
	}
}
