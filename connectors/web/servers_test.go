package web

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/connectors/internal/sinktest"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
)

// installed returns the directory of a server.
func installed(t *testing.T, name string) string {
	if os.Getenv("GSTORM_TEST_BATCH_SERVERS") == "" {
		t.Skip("GSTORM_TEST_BATCH_SERVERS is not set: make test-servers downloads OpenSearch and ClickHouse, and runs this test")
	}
	root, err := exec.Command("../../scripts/setup-libraries", name).Output()
	if err != nil {
		t.Fatalf("install %s: %v", name, err)
	}
	return filepath.Join(strings.TrimSpace(string(root)), name)
}

// remote is the address of a server.
type remote string

func (r remote) try(method, path, body string) (string, error) {
	request, err := http.NewRequest(method, "http://"+string(r)+path, strings.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Header.Set("Content-Type", "application/json")
	request.Close = true
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer func() { _ = response.Body.Close() }()
	text, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode/100 != 2 {
		err = fmt.Errorf("%s %s %s: %s", method, path, body, text)
	}
	return string(text), err
}

func (r remote) must(t *testing.T, method, path, body string) string {
	t.Helper()
	text, err := r.try(method, path, body)
	if err != nil {
		t.Fatal(err)
	}
	return text
}

// throughAKill writes groups while the server is killed, as the host does, and returns what has to be there once.
func throughAKill(t *testing.T, s connectortest.Server, open func(address string) gstorm.Bolt) (want []string) {
	proxy := connectortest.NewProxy(t, s.Address)
	w := openWriter(t, open(proxy.Address))
	for number := range uint64(3) {
		var values []any
		for i := range 2500 {
			values, want = append(values, fmt.Sprint(number, " ", i)), append(want, fmt.Sprint(number, " ", i))
		}
		c := gstorm.Commit{Writer: "killed", Number: number}
		if number == 1 { // it is written, and the server dies before gstorm has recorded that
			refusedOf(t, w.Write(t.Context(), c, valueTuples(values...), nil))
			s.Restart()
		}
		for tries := 0; w.Write(t.Context(), c, valueTuples(values...), nil) != nil; tries++ {
			if tries == 50 {
				t.Fatal("the server does not come back")
			}
		}
	}
	return want
}

func sameValues(t *testing.T, got, want []string) {
	t.Helper()
	if slices.Sort(got); !slices.Equal(got, slices.Sorted(slices.Values(want))) {
		t.Errorf("the server has %d values, not %d: %.200s", len(got), len(want), fmt.Sprint(got))
	}
}

func TestOpenSearch(t *testing.T) {
	conda := filepath.Join(installed(t, "opensearch"), "conda")
	transport := porttest.Address(t)
	s := connectortest.Start(t, porttest.Address(t), "nobody", []string{"env"}, func(s connectortest.Server, port string) ([]string, []string) {
		// It refuses to run as root, and nobody else may enter root's cache.
		if out, err := exec.Command("sh", "-c", `cp -rL "$0/libexec/opensearch" "$0/lib/jvm" "$1" && chmod -R a+rwX "$1"`, conda, s.Folder).CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return []string{
			s.Folder + "/opensearch/bin/opensearch", "-Ediscovery.type=single-node", "-Enetwork.host=127.0.0.1", "-Ehttp.port=" + port, "-Etransport.port=" + strings.Split(transport, ":")[1],
			"-Ecluster.routing.allocation.disk.threshold_enabled=false",
		}, []string{"OPENSEARCH_JAVA_HOME=" + s.Folder + "/jvm", "OPENSEARCH_JAVA_OPTS=-Xms512m -Xmx512m -XX:TieredStopAtLevel=1"}
	})
	server, indexes := remote(s.Address), 0
	server.must(t, "GET", "/_cluster/health?wait_for_status=yellow&timeout=5m", "")
	create := func(t *testing.T) string {
		indexes++
		server.must(t, "PUT", fmt.Sprint("/i", indexes), `{"settings": {"number_of_replicas": 0, "max_result_window": 100000}, "mappings": {"properties": {"value": {"type": "text", "index": false}, "n": {"type": "long"}}}}`)
		return fmt.Sprint("i", indexes)
	}
	type hit struct {
		ID     string          `json:"_id"`
		Source json.RawMessage `json:"_source"`
	}
	search := func(t *testing.T, index string) []hit {
		server.must(t, "POST", "/"+index+"/_refresh", "")
		var found struct{ Hits struct{ Hits []hit } }
		if err := json.Unmarshal([]byte(server.must(t, "POST", "/"+index+"/_search", `{"size": 100000, "sort": "_seq_no"}`)), &found); err != nil {
			t.Fatal(err)
		}
		return found.Hits.Hits
	}
	read := func(t *testing.T, index string) (values []string) {
		for _, h := range search(t, index) {
			var document struct{ Value string }
			if err := json.Unmarshal(h.Source, &document); err != nil {
				t.Fatal(err)
			}
			values = append(values, document.Value)
		}
		return values
	}
	bolt := func(t *testing.T, address string, options map[string]any) gstorm.Bolt {
		options["url"] = "http://" + address
		return connectortest.NewBolt(t, searchDefinition("opensearch", "", ""), options)
	}
	t.Run("kit", func(t *testing.T) {
		connectortest.Sink(t, func(t *testing.T) connectortest.Target {
			index, proxy := create(t), connectortest.NewProxy(t, s.Address)
			return connectortest.Target{
				New:  func() gstorm.Bolt { return bolt(t, proxy.Address, map[string]any{"index": index}) },
				Read: func() []string { return read(t, index) }, Refuses: invalidText, Break: proxy.Cut, Freeze: proxy.Freeze, CutAfter: proxy.CutAfter,
			}
		})
	})
	t.Run("refusals", func(t *testing.T) {
		server.must(t, "PUT", "/_ingest/pipeline/picky", `{"processors": [{"dissect": {"if": "ctx.value == 'bad'", "field": "value", "pattern": "%{a} %{b}"}}]}`)
		for _, options := range []map[string]any{{}, {"upsert": "id"}} {
			index := create(t)
			options["index"] = index
			use := func(pipeline string) {
				server.must(t, "PUT", "/"+index+"/_settings", `{"index.default_pipeline": "`+pipeline+`"}`)
			}
			use("picky")
			sinktest.Refusals(t, sinktest.Target{
				New:  func() gstorm.Bolt { return bolt(t, s.Address, options) },
				Read: func() []string { return read(t, index) },
				Block: func() func() {
					use("missing")
					return func() { use("picky") }
				},
			})
		}
	})
	t.Run("limits refuse no document", func(t *testing.T) {
		server.must(t, "PUT", "/strict", `{"mappings": {"dynamic": "strict"}}`)
		server.must(t, "PUT", "/narrow", `{"settings": {"index.mapping.total_fields.limit": 1}}`)
		server.must(t, "PUT", "/_cluster/settings", `{"transient": {"cluster.max_shards_per_node": 1}}`)
		defer server.must(t, "PUT", "/_cluster/settings", `{"transient": {"cluster.max_shards_per_node": null}}`)
		for _, index := range []string{"strict", "narrow", "new"} {
			err := openWriter(t, bolt(t, s.Address, map[string]any{"index": index})).Write(t.Context(), gstorm.Commit{}, valueTuples("a"), nil)
			if err == nil || errors.As(err, new(gstorm.TupleErrors)) {
				t.Errorf("%s: %v", index, err)
			}
		}
	})
	t.Run("an update replaces objects", func(t *testing.T) {
		index := create(t)
		fields := gstorm.Fields{"id", "tags", "text", "operation", "unchanged"}
		w := openWriter(t, bolt(t, s.Address, map[string]any{"index": index, "upsert": "id", "changes": true}))
		refused := refusedOf(t, w.Write(t.Context(), gstorm.Commit{}, []*gstorm.Tuple{
			connectortest.Tuple(fields, "a", map[string]any{"color": "red", "sale": "yes"}, "kept", broker.Insert, nil),
			connectortest.Tuple(fields, "a", map[string]any{"color": "blue"}, nil, broker.Update, []any{"text"}),
			connectortest.Tuple(fields, "b", nil, nil, broker.Insert, []any{"text"}),
		}, nil))
		got := fmt.Sprintf("%s", search(t, index))
		if !slices.Equal(refused, []int{2}) || !strings.Contains(got, `"tags":{"color":"blue"}`) || !strings.Contains(got, "kept") {
			t.Errorf("the index has %s, and refuses %v", got, refused)
		}
	})
	t.Run("changes", func(t *testing.T) {
		index := create(t)
		change := func(operation string, id, n, value, old, unchanged any) *gstorm.Tuple {
			return connectortest.Tuple(gstorm.Fields{"id", "n", "text", "operation", "old", "unchanged"}, id, n, value, operation, old, unchanged)
		}
		tuples := []*gstorm.Tuple{
			change(broker.Insert, "a\"\n", 1, "kept", nil, nil), change(broker.Insert, "b", 2, "x", nil, nil), change(broker.Insert, "c", 3, "x", nil, nil),
			change(broker.Insert, "d", "many", "x", nil, nil), change(broker.Update, "a\"\n", 4, nil, nil, []any{"text"}), change(broker.Update, "e", 5, "moved", map[string]any{"id": "b"}, nil),
			change(broker.Delete, "c", nil, nil, nil, nil), change(broker.Delete, "never", nil, nil, nil, nil), change(broker.Insert, "", 1, "x", nil, nil), change(broker.Truncate, nil, nil, nil, nil, nil),
		}
		w := openWriter(t, bolt(t, s.Address, map[string]any{"index": index, "upsert": "id", "changes": true}))
		for range 2 {
			err := w.Write(t.Context(), gstorm.Commit{Writer: "w", Number: 1}, tuples, nil)
			if refused := refusedOf(t, err); !slices.Equal(refused, []int{3, 8, 9}) || !strings.Contains(err.(gstorm.TupleErrors)[3].Error(), "field [n]") {
				t.Errorf("refused: %v", err)
			}
			if got, want := fmt.Sprintf("%s", search(t, index)), "[{a\"\n "+`{"id":"a\"\n","n":4,"text":"kept"}} {e {"id":"e","n":5,"text":"moved"}}]`; got != want {
				t.Errorf("the index has %s, not %s", got, want)
			}
		}
	})
	t.Run("a blocked index refuses no document", func(t *testing.T) {
		index := create(t)
		w := openWriter(t, bolt(t, s.Address, map[string]any{"index": index}))
		for _, block := range [][3]string{{"PUT", "/_settings", `{"index.blocks.write": true}`}, {"POST", "/_close", ""}} {
			server.must(t, block[0], "/"+index+block[1], block[2])
			if err := w.Write(t.Context(), gstorm.Commit{}, valueTuples("a"), nil); err == nil || fmt.Sprintf("%T", err) == "gstorm.TupleErrors" {
				t.Errorf("%s: %v", block[1], err)
			}
		}
	})
	t.Run("kill", func(t *testing.T) {
		index := create(t)
		want := throughAKill(t, s, func(address string) gstorm.Bolt { return bolt(t, address, map[string]any{"index": index}) })
		sameValues(t, read(t, index), want)
	})
}

func TestClickHouse(t *testing.T) {
	t.Run("18.16", func(t *testing.T) {
		root := installed(t, "clickhouse")
		s := connectortest.Start(t, porttest.Address(t), "", []string{root + "/usr/sbin/clickhouse-server"}, func(s connectortest.Server, port string) ([]string, []string) {
			config := `<yandex><logger><console>1</console></logger><listen_host>127.0.0.1</listen_host><http_port>` + port + `</http_port><path>` + s.Folder + `/</path><mark_cache_size>5368709120</mark_cache_size><timezone>UTC</timezone>
				<users><default><password></password><networks><ip>127.0.0.1</ip></networks><profile>default</profile><quota>default</quota></default></users>
				<profiles><default/></profiles><quotas><default/></quotas></yandex>`
			if err := os.WriteFile(s.Folder+"/config.xml", []byte(config), 0o666); err != nil {
				t.Fatal(err)
			}
			libraries, _ := filepath.Glob(root + "/usr/lib/*/clickhouse")
			more, _ := filepath.Glob(root + "/usr/lib/*")
			older, _ := filepath.Glob(root + "/lib/*")
			return []string{"--config-file=" + s.Folder + "/config.xml"}, []string{"LD_LIBRARY_PATH=" + strings.Join(slices.Concat(libraries, more, older, []string{root + "/usr/lib"}), ":")}
		})
		testClickHouse(t, s, "ReplacingMergeTree ORDER BY value", " FINAL", "use a ReplacingMergeTree")
		testClickHouseValues(t, remote(s.Address), clickValues)
		wrong := connectortest.NewBolt(t, clickHouseDefinition(), map[string]any{"url": "http://default:" + connectortest.WrongSecret + "@" + s.Address, "table": "t"})
		if err := openCommitted(t, wrong); err == nil || !strings.Contains(err.Error(), "refuses the login") {
			t.Errorf("with a wrong password: %v", err)
		}
	})
	t.Run("chDB", func(t *testing.T) {
		script, _ := filepath.Abs("testdata/chdb_server.py") // the server reports a wrong one
		s := connectortest.Start(t, porttest.Address(t), "", []string{installed(t, "chdb") + "/bin/python"}, func(s connectortest.Server, port string) ([]string, []string) {
			return []string{script, port, s.Folder}, nil
		})
		server := remote(s.Address)
		t.Log(server.must(t, "POST", "/", "SELECT version()"))
		const engine = "MergeTree ORDER BY tuple() SETTINGS " + windowSetting + " = 1000"
		testClickHouse(t, s, engine, "", "MODIFY SETTING "+windowSetting)
		testClickHouseTables(t, server, engine)
		testClickHouseValues(t, server, slices.Concat(clickValues, newClickValues))
		tables := 0
		t.Run("kit", func(t *testing.T) {
			connectortest.Sink(t, func(t *testing.T) connectortest.Target {
				tables++
				table, proxy := fmt.Sprint("shop.kit", tables), connectortest.NewProxy(t, s.Address)
				server.must(t, "POST", "/", "CREATE TABLE "+table+" (value String) ENGINE = "+engine+", enable_block_number_column = 1, enable_block_offset_column = 1")
				return connectortest.Target{
					New: func() gstorm.Bolt {
						return connectortest.NewBolt(t, clickHouseDefinition(), map[string]any{"url": "http://" + proxy.Address, "table": table})
					},
					Read: func() []string { return valuesOf(t, server, table+" ORDER BY _block_number, _block_offset") }, Refuses: invalidText, Break: proxy.Cut, Freeze: proxy.Freeze, CutAfter: proxy.CutAfter,
				}
			})
		})
		server.must(t, "POST", "/", "CREATE TABLE shop.checked (value String, CONSTRAINT c CHECK value NOT LIKE 'no%') ENGINE = "+engine)
		connectortest.Refused(t, func() gstorm.Bolt {
			return connectortest.NewBolt(t, clickHouseDefinition(), map[string]any{"url": "http://" + s.Address, "table": "shop.checked"})
		}, 1, valueTuples("a", "no (at row 1)", "b")...)
		sameValues(t, valuesOf(t, server, "shop.checked"), []string{"a", "b", "a", "b"})
	})
}

func valuesOf(t *testing.T, server remote, from string) (values []string) {
	for text := range strings.Lines(server.must(t, "POST", "/", "SELECT value FROM "+from+" FORMAT JSONEachRow")) {
		var row struct{ Value string }
		if err := json.Unmarshal([]byte(text), &row); err != nil {
			t.Fatal(err)
		}
		values = append(values, row.Value)
	}
	return values
}

// testClickHouse takes an engine that drops repeated rows, what follows its table in a query, and the fix for one that does not.
func testClickHouse(t *testing.T, s connectortest.Server, engine, final, fix string) {
	server := remote(s.Address)
	for _, statement := range []string{
		"CREATE DATABASE shop", "CREATE TABLE shop.plain (value String) ENGINE = MergeTree ORDER BY value", "CREATE TABLE shop.killed (value String) ENGINE = " + engine,
		"CREATE TABLE shop.`it's` (value String, n Nullable(Int64), at DateTime('UTC'), amount Decimal(18, 2)) ENGINE = " + engine,
	} {
		server.must(t, "POST", "/", statement)
	}
	bolt := func(address, table string) gstorm.Bolt {
		return connectortest.NewBolt(t, clickHouseDefinition(), map[string]any{"url": "http://" + address, "table": table})
	}
	for table, want := range map[string]string{"shop.plain": fix, "shop.none": "there is no table"} {
		if err := openCommitted(t, bolt(s.Address, table)); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %s", err, want)
		}
	}
	var tuples []*gstorm.Tuple
	bad := []int{0, 1, 257, 258, 513, 700, 999}
	for i := range 1000 {
		var n any = int64(1)<<53 + 1
		if slices.Contains(bad, i) {
			n = "many (at row 3)"
		} else if i%2 == 0 {
			n = nil
		}
		tuples = append(tuples, connectortest.Tuple(gstorm.Fields{"value", "n", "at", "amount"}, fmt.Sprint(i), n, "2026-03-02T11:00:00+01:00", json.Number("0.10")))
	}
	w := openWriter(t, bolt(s.Address, "shop.it's"))
	for range 2 {
		if err := w.Write(t.Context(), gstorm.Commit{Writer: "w", Number: 1}, tuples, nil); !slices.Equal(refusedOf(t, err), bad) {
			t.Errorf("refused %v: %v", refusedOf(t, err), err)
		}
	}
	got := server.must(t, "POST", "/", "SELECT count(), count(n), max(n), max(at), toInt64(sum(amount) * 100) FROM shop.`it's`"+final)
	if want := "993\t496\t9007199254740993\t2026-03-02 10:00:00\t9930\n"; got != want {
		t.Errorf("the table has %q, not %q", got, want)
	}
	want := throughAKill(t, s, func(address string) gstorm.Bolt { return bolt(address, "shop.killed") })
	sameValues(t, valuesOf(t, server, "shop.killed"+final), want)
}

func testClickHouseTables(t *testing.T, server remote, engine string) {
	run := func(statement string) string { return server.must(t, "POST", "/", statement) }
	bolt := func(table string) gstorm.Bolt {
		return connectortest.NewBolt(t, clickHouseDefinition(), map[string]any{"url": "http://" + string(server), "table": table})
	}
	run("CREATE TABLE shop.refusals (id String, value String, CONSTRAINT c CHECK value != 'bad') ENGINE = " + engine)
	sinktest.Refusals(t, sinktest.Target{
		New:  func() gstorm.Bolt { return bolt("shop.refusals") },
		Read: func() []string { return valuesOf(t, server, "shop.refusals") },
		Block: func() func() {
			run("ALTER TABLE shop.refusals DROP COLUMN id")
			return func() { run("ALTER TABLE shop.refusals ADD COLUMN id String") }
		},
	})

	run("CREATE TABLE shop.days (value UInt32) ENGINE = " + strings.Replace(engine, "ORDER", "PARTITION BY value ORDER", 1))
	run("CREATE TABLE shop.`all days` (n UInt64) ENGINE = MergeTree ORDER BY tuple()")
	run("CREATE MATERIALIZED VIEW shop.counting TO shop.`all days` AS SELECT count() AS n FROM shop.days")
	run("CREATE MATERIALIZED VIEW shop.further ENGINE = " + engine + " AS SELECT n FROM shop.`all days`")
	const fix = "ALTER TABLE `shop`.`all days` MODIFY SETTING " + windowSetting + " = 1000"
	if err := openCommitted(t, bolt("shop.days")); err == nil || !strings.Contains(err.Error(), "shop.counting") || !strings.Contains(err.Error(), fix) {
		t.Errorf("a view that would count twice: %v", err)
	}
	run(fix)
	var days []any
	for day := range 120 {
		days = append(days, day)
	}
	w := openWriter(t, bolt("shop.days"))
	for _, number := range []uint64{1, 1, 2} {
		if err := w.Write(t.Context(), gstorm.Commit{Writer: "w", Number: number}, valueTuples(days...), nil); err != nil {
			t.Fatal(err)
		}
	}
	if got := run("SELECT (SELECT count() FROM shop.days), (SELECT sum(n) FROM shop.further)"); got != "240\t240\n" {
		t.Errorf("two batches of 120 partitions give %q", got)
	}

	run("CREATE TABLE shop.shares (value Int32, share Int32 MATERIALIZED intDiv(100, value)) ENGINE = " + engine)
	run("CREATE MATERIALIZED VIEW shop.checking ENGINE = " + engine + " AS SELECT throwIf(value = 7) AS n FROM shop.shares")
	w = openWriter(t, bolt("shop.shares"))
	if refused := refusedOf(t, w.Write(t.Context(), gstorm.Commit{Writer: "w", Number: 1}, valueTuples(1, 0, 2), nil)); !slices.Equal(refused, []int{1}) {
		t.Errorf("a division by zero refuses the rows %v", refused)
	}
	for range 3 {
		if err := w.Write(t.Context(), gstorm.Commit{}, valueTuples(7, 8), nil); err == nil || !strings.Contains(err.Error(), "change the view") {
			t.Errorf("a view that fails: %v", err)
		}
	}
	if got := run("SELECT countIf(value < 7), countIf(value = 8) <= 1 FROM shop.shares"); got != "2\t1\n" {
		t.Errorf("the table has %q, want two rows, and the failed batch at most once", got)
	}
}
