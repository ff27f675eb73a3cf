package kubernetes

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm/connectors/connectortest"
)

const (
	s3    = nodeIP + ":8333"
	token = "token-of-the-test"
	// Booking id has the event time epoch + id/perSecond, and that many are sent in a second.
	epoch, perSecond = 1_700_000_000, 100
)

// ledger is testdata/ledger with its servers, and a steady stream of bookings.
type ledger struct {
	node
	kafka *kgo.Client
	db    *pgx.Conn
	sent  atomic.Int64
	stop  func() // ends the bookings
}

func newLedger(t *testing.T) *ledger {
	l := &ledger{node: newNode(t)}
	connectortest.Start(t, s3, "", []string{"weed"}, func(s connectortest.Server, port string) (arguments, environment []string) {
		return []string{"server", "-dir", s.Folder, "-ip", nodeIP, "-s3", "-s3.port", port, "-volume.max", "0", "-master.volumeSizeLimitMB", "512", "-master.telemetry=false"},
			[]string{"AWS_ACCESS_KEY_ID=dummy", "AWS_SECRET_ACCESS_KEY=dummy", "AWS_EC2_METADATA_DISABLED=true"}
	})
	store, err := minio.New(s3, &minio.Options{Creds: credentials.NewStaticV4("dummy", "dummy", ""), Region: "us-east-1"})
	l.check(err)
	l.until("the bucket exists", func() bool { return store.MakeBucket(t.Context(), "state", minio.MakeBucketOptions{}) == nil })

	url := fmt.Sprintf("postgres://app:%s@%s/postgres", connectortest.Secret, connectortest.Postgres(t, database).Address)
	l.until("the database can be reached", func() bool {
		l.db, err = pgx.Connect(t.Context(), url)
		return err == nil
	})
	t.Cleanup(func() { _ = l.db.PgConn().Conn().Close() })
	_, err = l.db.Exec(t.Context(), `CREATE TABLE balances (id int, account text, amount int, at float8, balance int, version int, handled float8, written timestamptz DEFAULT now());
		CREATE TABLE totals (account text, window_start timestamptz, window_end timestamptz, total int)`)
	l.check(err)

	connectortest.Kafka(t, filepath.Join(libraries, "kafka", "lib"), brokers, brokers, "127.0.0.1:9093", "127.0.0.1:9094")
	l.kafka, err = kgo.NewClient(kgo.SeedBrokers(brokers), kgo.AllowAutoTopicCreation())
	l.check(err)
	t.Cleanup(l.kafka.Close)
	l.ballast(1, 2)
	ctx, cancel := context.WithCancel(t.Context())
	var sending sync.WaitGroup
	sending.Go(func() {
		for tick := time.Tick(time.Second / perSecond); ctx.Err() == nil; <-tick {
			l.book(l.sent.Add(1) - 1)
		}
	})
	l.stop = func() { cancel(); sending.Wait() }
	t.Cleanup(l.stop)

	l.kubectl("create", "secret", "generic", "ledger", "--from-literal=GSTORM_UI_TOKEN="+token, "--from-literal=GSTORM_SECRET_PASSWORD="+connectortest.Secret, "--from-literal=AWS_ENDPOINT_URL=http://"+s3,
		"--from-literal=AWS_ACCESS_KEY_ID=dummy", "--from-literal=AWS_SECRET_ACCESS_KEY=dummy", "--from-literal=AWS_REGION=us-east-1", "--from-literal=AWS_EC2_METADATA_DISABLED=true")
	return l
}

// due is the bookings up to an id as a table. It has the formulas of book.
const due = `(SELECT id, 'a' || id * 7 % 23 AS account, id * 7919 % 2000 - 900 AS amount FROM generate_series(0::bigint, $1 - 1) id)`

func (l *ledger) book(id int64) {
	value := fmt.Appendf(nil, `{"id":%d,"account":"a%d","amount":%d,"at":%.2f}`, id, id*7%23, id*7919%2000-900, epoch+float64(id)/perSecond)
	l.kafka.Produce(context.Background(), &kgo.Record{Topic: "bookings", Value: value}, nil) // conclude notices one that is missing
}

// ballast gives so many keys a state of so many bytes.
func (l *ledger) ballast(keys, size int) {
	var records []*kgo.Record
	for key := range keys {
		records = append(records, &kgo.Record{Topic: "ballast", Value: fmt.Appendf(nil, `{"key":%d,"size":%d}`, key, size)})
	}
	l.check(l.kafka.ProduceSync(l.Context(), records...).FirstErr())
}

func (l *ledger) number(query string, args ...any) (n float64) {
	l.Helper()
	l.check(l.db.QueryRow(l.Context(), query, args...).Scan(&n))
	return n
}

// flows waits until the database has the bookings of the next two seconds, and returns the version that has handled the last one.
func (l *ledger) flows() int {
	l.Helper()
	id := l.sent.Load() + 2*perSecond
	l.until("new bookings are in the database", func() bool { return l.number("SELECT count(*) FROM balances WHERE id = $1", id) > 0 })
	return int(l.number("SELECT max(version) FROM balances WHERE id = $1", id))
}

// step does something, after which a version must run. It logs the longest times in which no booking was handled, and none was written.
func (l *ledger) step(what string, version int, do func()) {
	l.Helper()
	from := l.number("SELECT coalesce(max(id), 0) FROM balances")
	do()
	if got := l.flows(); got != version {
		l.Fatalf("after %s, version %d runs instead of %d", what, got, version)
	}
	gap := func(of string) float64 {
		return l.number(fmt.Sprintf("SELECT max(gap)::float8 FROM (SELECT %s - lag(%[1]s) OVER (ORDER BY %[1]s) AS gap FROM balances WHERE id >= $1) gaps", of), int64(from))
	}
	l.Logf("%-42s pause %5.2f s, between writes %5.2f s", what, gap("handled"), gap("extract(epoch FROM written)"))
}

// settle waits until the Deployment has so many pods, all ready and of its current template, and returns their names.
func (l *ledger) settle(replicas int) (pods []string) {
	l.Helper()
	l.kubectl("rollout", "status", "deployment/ledger", "--timeout", "6m")
	l.until("the former pods are gone", func() bool {
		pods = strings.Fields(l.kubectl("get", "pods", "-o", "name"))
		return len(pods) == replicas && l.kubectl("get", "deployment/ledger", "-o", "jsonpath={.status.readyReplicas}") == fmt.Sprint(replicas)
	})
	return pods
}

// workers waits until so many pods have tasks.
func (l *ledger) workers(n int) {
	l.Helper()
	l.until(fmt.Sprint(n, " pods have tasks"), func() bool {
		_, body := get("http://ledger."+strings.ToLower(l.Name())+".svc.cluster.local:7777/api/v1/topology/summary", token)
		return strings.Contains(body, fmt.Sprintf(`"workersTotal":%d`, n))
	})
}

func (l *ledger) apply(version string) {
	l.kubectl("apply", "-f", filepath.Join(rendered(version), "manifest.yaml"))
	l.settle(1)
}

// terminates waits for a container whose termination message has a text.
func (l *ledger) terminates(with string) {
	l.Helper()
	l.until("a container fails with "+with, func() bool {
		return strings.Contains(l.kubectl("get", "pods", "-o", "jsonpath={..terminated.message}"), with)
	})
}

// container returns the ID of a pod's container for ctr.
func (l *ledger) container(pod string) string {
	return strings.TrimPrefix(l.kubectl("get", pod, "-o", "jsonpath={.status.containerStatuses[0].containerID}"), "containerd://")
}

// inPod returns the output of gstorm in a pod of the Deployment.
func (l *ledger) inPod(args ...string) string {
	out, _ := exec.Command("kubectl", append([]string{"exec", "deployment/ledger", "--", "gstorm"}, args...)...).CombinedOutput()
	return string(out)
}

// conclude has the database compare both tables with what it computes from the bookings.
func (l *ledger) conclude() {
	l.stop()
	sent := l.sent.Load()
	l.book(sent + 100*perSecond) // it closes the windows
	balances := "SELECT id, account, amount, sum(amount) OVER (PARTITION BY account ORDER BY id) FROM " + due + " due"
	totals := fmt.Sprintf("SELECT account, to_timestamp(%d + id / %d), sum(amount) FROM %s due GROUP BY 1, 2", epoch, perSecond, due)
	l.until("all windows are in the database", func() bool {
		return l.number("SELECT count(*) FROM totals") >= l.number("SELECT count(*) FROM ("+totals+") t", sent)
	})
	for want, got := range map[string]string{balances: "SELECT id, account, amount, balance FROM balances WHERE id < $1", totals: fmt.Sprintf(
		"SELECT account, window_start, total FROM totals WHERE window_start <= to_timestamp(%d + $1 / %d)", epoch, perSecond),
	} {
		if wrong := l.number(fmt.Sprintf("SELECT count(*) FROM ((%s EXCEPT ALL %s) UNION ALL (%[2]s EXCEPT ALL %[1]s)) d", want, got), sent); wrong > 0 {
			l.Errorf("%v rows are missing or wrong in %s", wrong, got)
		}
	}
	l.Logf("%d bookings and %v windows were compared", sent, l.number("SELECT count(*) FROM totals"))
}
