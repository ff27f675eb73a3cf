package eval

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gstorm/gstorm/internal/sql/value"
)

func TestFormatsOfPostgreSQL(t *testing.T) {
	at := time.Date(2026, 11, 25, 14, 5, 9, 120e6, time.UTC)
	for pattern, want := range map[string]string{
		"dd.mm.yyyy": "25.11.2026", "mm/dd/yy": "11/25/26", "yyyymmdd": "20261125", "yyyy-mm": "2026-11", "yyyy-mm-dd hh24:mm:ss": "2026-11-25 14:05:09",
		"yyyy-MM-dd HH:MM:SS": "2026-11-25 14:05:09", "HH24": "14",
		// These are Java's.
		"mm": "05", "dd mm:ss": "25 05:09", "HH:mm dd.MM.yyyy": "14:05 25.11.2026", "ss.SS": "09.12", "HH MM/dd": "14 11/25", "yyyyMMddHHmm": "202611251405",
	} {
		f := newTimeFormat(pattern)
		if got := f.format(at); got != want || strings.Contains(pattern, "yy") && f.format(f.parse(got).Time()) != want {
			t.Errorf("%s gives %s, want %s", pattern, got, want)
		}
	}
	for pattern, want := range map[string]string{
		"YYYY-MM-DD HH24:MI:SS": "write 'yyyy-MM-dd HH:mm:ss'", "DD Mon YYYY": "write 'dd MMM yyyy'", "yyyy-mm-dd hh24:mi": "write 'yyyy-MM-dd HH:mm'",
		`YYYY-MM-DD"T"HH12:MI:SS.US AM`: "write 'yyyy-MM-dd'T'hh:mm:ss.SSSSSS a'", "%Y": "such as",
	} {
		if err := value.Catch(func() { newTimeFormat(pattern) }); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v, want %s", pattern, err, want)
		}
	}
}
