package absent

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gstorm/gstorm"
)

func watch(fields ...string) (*Watch, *strings.Builder) {
	w, log := New(fields), &strings.Builder{}
	w.Open(&gstorm.TaskContext{Logger: slog.New(slog.NewTextHandler(log, nil))})
	return w, log
}

func TestAdvice(t *testing.T) {
	record := map[string]any{"station": "a", "ID": 1, "userName": "b", "note": nil, "geo": map[string]any{"city": "c"}}
	for field, want := range map[string]string{
		"staton": `mean \"station\"`, "id": `mean \"ID\"`, "user_name": `mean \"userName\"`, "geo.city": `nested in \"geo\"`, "city": `nested in \"geo\"`,
		"price": "other keys are ID, geo, note", "note": "",
	} {
		w, log := watch(field)
		for range Sample + 1 {
			w.Note(record)
		}
		active := w.Active()
		w.Close()
		if !strings.Contains(log.String(), want) || strings.Count(log.String(), "\n") != min(len(want), 1) || active {
			t.Errorf("%s: the log is %q, want %q", field, log, want)
		}
	}
}

func TestASlowStreamIsReportedPromptly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w, log := watch("staton")
		w.Note(map[string]any{"station": "a"})
		<-time.After(patience)
		synctest.Wait()
		if !strings.Contains(log.String(), "staton") {
			t.Errorf("the log is %q", log)
		}
	})
}
