package s3

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/model/history"
	"github.com/gstorm/gstorm/internal/value/rowkind"
)

// pricesJob has the checkpoint of a spout that loads the object prices again.
type pricesJob struct {
	*logs
	offsets connectortest.Positions
	digests map[string]json.RawMessage
}

// load runs the spout to its end, and returns its rows, losses and error as one text.
func (j pricesJob) load() string {
	spout := j.spout(map[string]any{"prefix": "prices", "format": "csv", "fields": []string{"id", "price"}, history.ReloadKeyOption: "id"})
	table, task := spout.(history.Reloader), connectortest.Task(j.T, 0, 1)
	task.Commits = true
	err := j.offsets.OpenAs(j.T, spout, task)
	defer connectortest.Close(j.T, spout)
	for key, value := range j.digests {
		err = errors.Join(err, table.RestoreState(key, value))
	}
	var r connectortest.Recorder
	for err == nil {
		err = spout.Next(j.Context(), gstorm.NewSpoutCollector(&r))
	}
	if !errors.Is(err, gstorm.ErrFinished) {
		return err.Error()
	}
	j.offsets.Add(j.T, spout)
	if err := table.SaveState(func(key string, value json.RawMessage) { j.digests[key] = value }); err != nil {
		j.Fatal(err)
	}
	maps.DeleteFunc(j.digests, func(_ string, value json.RawMessage) bool { return value == nil })
	var got []string
	for _, e := range r.Emitted() {
		got = append(got, fmt.Sprint(e.Values[2], " ", e.Values[0]))
	}
	for _, loss := range r.Losses() {
		got = append(got, loss.Error())
	}
	return strings.Join(got, ", ")
}

func TestAnExportIsLoadedAgainByDifference(t *testing.T) {
	j := pricesJob{newLogs(t, nil), connectortest.Positions{}, map[string]json.RawMessage{}}
	j.put("prices.bak", "id,price\nz,0\n")
	j.put("prices", "id,price\na,1\nb,2\nc,3\n")
	if got, want := j.load(), fmt.Sprintf("%[1]s a, %[1]s b, %[1]s c", rowkind.ReloadInsert); got != want {
		t.Fatalf("the first load has %q, want %q", got, want)
	}
	j.put("prices", "")
	if got := j.load(); !strings.HasPrefix(got, "the table is not loaded again") {
		t.Fatalf("the load of an empty object has %q", got)
	}
	j.put("prices", "id,price\na,1\nc,4\n")
	if got, want := j.load(), rowkind.ReloadDelete+" b, "+rowkind.ReloadUpdate+" c"; got != want {
		t.Errorf("the next load has %q, want %q", got, want)
	}
}

func TestAnOverwrittenTableNamesReloadWhichThenNeedsARebuild(t *testing.T) {
	j := pricesJob{newLogs(t, nil), connectortest.Positions{}, map[string]json.RawMessage{}}
	options := map[string]any{"prefix": "prices", "format": "csv", "fields": []string{"id", "price"}, history.LogKeyOption: "id"}
	j.put("prices", "id,price\na,1\n")
	j.expect(j.offsets, options, "a")
	j.put("prices", "id,price\nb,1\n")
	if j.expect(j.offsets, options, ""); !strings.Contains(fmt.Sprint(j.losses), "option reload") {
		t.Errorf("the losses are %q", j.losses)
	}
	if got := j.load(); !strings.Contains(got, "it is unknown which rows") {
		t.Errorf("the load has %q", got)
	}
}
