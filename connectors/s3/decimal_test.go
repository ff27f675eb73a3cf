package s3

import (
	"fmt"
	"testing"

	"github.com/gstorm/gstorm/connectors/connectortest"
)

func TestDeclaredNumbersAreReadAsInLocalFiles(t *testing.T) {
	l := newLogs(t, nil)
	l.put("1", "site;amount\nopen;1.200\n")
	l.put("2", "site;amount\ncomma;12,50\n")
	l.put("3", "site,amount\npoint,10.00\npoint,1.200\nTotal,11.20\n")
	spout := l.spout(map[string]any{"format": "csv", "fields": []string{"site", "amount"}, "declared_numbers": []string{"amount"}})
	l.put("4", "site,amount\nlast,1\n")
	r := connectortest.Begin(t, spout, nil, connectortest.Task(t, 0, 1))
	defer r.End()
	r.Await(func() bool { return len(r.Emitted()) >= 5 })
	got := ""
	for _, e := range r.Emitted() {
		got += fmt.Sprint(e.Values)
	}
	if want := "[open 1200][comma 12.50][point 10.00][point 1.200][last 1]"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
