package s3

import (
	"encoding/json"
	"fmt"
	"maps"
	"strings"
	"testing"

	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/connectors/internal/sourcetest"
	"github.com/gstorm/gstorm/internal/model/history"
)

func TestTheScratchOfWritersIsSkipped(t *testing.T) {
	const data = "in/_id123.json in/_temporary.json in/_x/a in/day=1/part-0 in/x.part"
	l := newLogs(t, nil, strings.Fields(data+` in/day=1/_temporary/0/part-0 in/day=1/_SUCCESS in/.spark-staging-1/part-0 in/.part-0.crc
		in/__magic_job-1/a in/_spark_metadata/0 in/_delta_log/0.json in/_committed_1 in/_started_1 in/a._COPYING_ in/_tmp.0
		in/a.filepart in/a.json.tmp in/a.json.part
		in/_part-0_tmp_123e4567-e89b-12d3-a456-426614174000`)...)
	for prefix, want := range map[string]string{
		"":                     data,
		"in":                   data,
		"in/_":                 "in/_id123.json in/_temporary.json in/_x/a",
		"in/day=1/_temporary/": "in/day=1/_temporary/0/part-0",
		"in/_delta_log":        "in/_delta_log/0.json",
		"in/.spark":            "in/.spark-staging-1/part-0",
	} {
		l.expect(connectortest.Positions{}, map[string]any{"prefix": prefix, "group": fmt.Sprintf("g%x", prefix)}, want)
	}
	if hasScratchBelow("", "./a/../b") {
		t.Error("the segments of a relative path are taken for hidden ones")
	}
}

func TestACommittedCopyCountsOnceAlsoInARebuild(t *testing.T) {
	l := newLogs(t, nil, "a")
	p := connectortest.Positions{}
	l.put("_temporary/0/b", "b")
	l.expect(p, map[string]any{}, "a")
	l.put("b", "b")
	l.remove("_temporary/0/b")
	l.expect(p, map[string]any{}, "b")
	sourcetest.Finish(t, sourcetest.Replay(t, l.spout(map[string]any{}), history.Range{Cut: p}), connectortest.Positions{}, false, "a", "b")
}

func TestAnEmptyObjectIsReadWhenItGetsContent(t *testing.T) {
	withAndWithoutState(t, func(t *testing.T, p connectortest.Positions) {
		l := newLogs(t, nil, "b")
		l.put("a", "")
		l.expect(p, map[string]any{}, "b")
		l.put("a", "a")
		if l.expect(p, map[string]any{}, "a"); len(l.losses) > 0 {
			t.Errorf("losses: %q", l.losses)
		}
	})
}

func TestAnOffsetOf04ThatCountsEmptyAndScratchObjectsStaysValid(t *testing.T) {
	l := newLogs(t, nil, "_temporary/a", "b", "d")
	l.put("c", "")
	p := connectortest.Positions{"logs": json.RawMessage(`{"object":"d","end":4611686018427387904,"number":4,"prefix":""}`)}
	replays := func(rows ...string) {
		t.Helper()
		cut, own := history.Range{Cut: maps.Clone(p)}, connectortest.Positions{}
		sourcetest.Read(t, sourcetest.Replay(t, l.spout(map[string]any{}), cut), own, rows[0])
		sourcetest.Finish(t, sourcetest.Replay(t, l.spout(map[string]any{}), cut), own, false, rows[1:]...)
	}
	replays("b", "d")
	l.put("e", "e")
	if log := sourcetest.Read(t, l.spout(map[string]any{}), p, "e"); strings.Contains(log, "WARN") {
		t.Error(log)
	}
	l.remove("_temporary/a")
	replays("b", "d", "e")
	l.put("c", "c")
	if l.expect(p, map[string]any{}, "c"); len(l.losses) > 0 {
		t.Errorf("losses: %q", l.losses)
	}
	replays("b", "c", "d", "e")
}
