package mysql

import (
	"flag"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	protocol "github.com/go-mysql-org/go-mysql/mysql"
	"github.com/go-mysql-org/go-mysql/replication"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

var rates = flag.Int("rates", 0, "compare sink and spout with their library, on this many rows")

// measure logs the rate of work on rows, and the CPU time of this process.
func measure(t *testing.T, what string, work func()) {
	used := func() time.Duration {
		var u syscall.Rusage
		_ = syscall.Getrusage(syscall.RUSAGE_SELF, &u)
		return time.Duration(u.Utime.Nano() + u.Stime.Nano())
	}
	began, before := time.Now(), used()
	work()
	t.Logf("%-16s %8.0f rows/s, %v of CPU time each", what, float64(*rates)/time.Since(began).Seconds(), (used()-before)/time.Duration(*rates))
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// acking takes what a spout emits.
type acking struct {
	connectortest.Recorder
	ids []any
}

func (a *acking) EmitID(id any, _ string, _ gstorm.Values) { a.ids = append(a.ids, id) }

func TestRates(t *testing.T) {
	if *rates == 0 {
		t.Skip("it needs -rates")
	}
	s := start(t)
	db, fields := s.connect(t), gstorm.Fields{"id", "customer", "amount", "at"}
	var tuples []*gstorm.Tuple
	for i := range *rates {
		tuples = append(tuples, connectortest.Tuple(fields, int64(i), fmt.Sprint("customer ", i), 19.5, "2026-03-02 10:00:00"))
	}
	for range 3 {
		s.run(t, "DROP TABLE IF EXISTS bare, ours; CREATE TABLE bare (id bigint PRIMARY KEY, customer varchar(40), amount decimal(9,2), at datetime); CREATE TABLE ours LIKE bare")
		measure(t, "library writes", func() {
			for batch := range slices.Chunk(tuples, 1000) {
				var rows []string
				for _, r := range batch {
					rows = append(rows, fmt.Sprintf("(%d,'%s',%v,'%s')", r.Values[0], protocol.Escape(r.Values[1].(string)), r.Values[2], r.Values[3]))
				}
				_, err := db.Execute("INSERT INTO bare VALUES " + strings.Join(rows, ","))
				must(t, err)
			}
		})
		s.run(t, "FLUSH BINARY LOGS") // a spout reads the file up to its first offset
		from, err := visible(t.Context(), db)
		must(t, err)
		bolt := open(t, s.bolt(t, "table", "ours")).(gstorm.BatchBolt)
		measure(t, "sink", func() {
			for batch := range slices.Chunk(tuples, 1000) {
				must(t, bolt.ExecuteBatch(t.Context(), batch, nil))
			}
		})
		measure(t, "library reads", func() { s.readBare(t, from) })
		server := s.run(t, "SELECT @@server_id")
		if !s.mariaDB {
			server = s.run(t, "SELECT @@server_uuid")
		}
		for what, begin := range map[string]string{"spout": "new", "spout's snapshot": "first"} {
			measure(t, what, func() {
				spout := s.spout(t, "tables", "ours", "fields", []string(fields), "metadata", "operation", "start", begin)
				must(t, connectortest.Positions{changesPart: []byte(encoded(offset{position: from, Server: server}))}.Open(t, spout, 0, 1))
				a := &acking{}
				for out, n := gstorm.NewSpoutCollector(a), 0; n < *rates; a.ids = a.ids[:0] {
					must(t, spout.Next(t.Context(), out))
					for _, id := range a.ids {
						spout.(gstorm.Acknowledger).Ack(id)
						n++
					}
				}
				connectortest.Close(t, spout)
			})
		}
	}
}

func (s *server) readBare(t *testing.T, from position) {
	host, port, _ := net.SplitHostPort(s.Address)
	number, _ := strconv.Atoi(port)
	config := replication.BinlogSyncerConfig{ServerID: 7, Host: host, Port: uint16(number), User: "app", Password: connectortest.Secret, Logger: slog.New(slog.DiscardHandler)}
	if s.mariaDB {
		config.Flavor = protocol.MariaDBFlavor
	}
	syncer := replication.NewBinlogSyncer(config)
	events, err := syncer.StartSync(protocol.Position{Name: from.File, Pos: from.At})
	must(t, err)
	for n := 0; n < *rates; {
		e, err := events.GetEvent(t.Context())
		must(t, err)
		if rows, is := e.Event.(*replication.RowsEvent); is {
			n += len(rows.Rows)
		}
	}
	syncer.Close()
}
