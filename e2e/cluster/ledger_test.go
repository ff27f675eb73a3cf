package cluster

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/twmb/franz-go/pkg/kfake"
	"github.com/twmb/franz-go/pkg/kgo"

	"github.com/gstorm/gstorm/connectors/connectortest"
	"github.com/gstorm/gstorm/internal/testkit/harness"
	"github.com/gstorm/gstorm/internal/testkit/porttest"
)

// ledger is the topology ledger.py with its servers.
type ledger struct {
	*harness.Cluster
	kafka       *kgo.Client
	db          *pgx.Conn
	brokers     string
	url         string
	sent, total int
}

// newLedger starts PostgreSQL, and a real Kafka if GSTORM_TEST_KAFKA names its jars; otherwise one in this process.
func newLedger(t *testing.T) *ledger {
	l := &ledger{Cluster: harness.PrepareCluster(t, 3)}
	l.url = fmt.Sprintf("postgres://app:%s@%s/postgres", connectortest.Secret, connectortest.Postgres(t, porttest.Address(t)).Address)
	if jars := os.Getenv("GSTORM_TEST_KAFKA"); jars != "" {
		address := porttest.Address(t)
		l.brokers = connectortest.Kafka(t, jars, address, address, porttest.Address(t), porttest.Address(t)).Address
	} else {
		fake, err := kfake.NewCluster(kfake.NumBrokers(1), kfake.SeedTopics(3, "bookings"))
		l.check(err)
		t.Cleanup(fake.Close)
		l.brokers = fake.ListenAddrs()[0]
	}
	var err error
	l.kafka, err = kgo.NewClient(kgo.SeedBrokers(l.brokers), kgo.AllowAutoTopicCreation())
	l.check(err)
	t.Cleanup(l.kafka.Close)
	l.Until("the database can be reached", func() bool {
		l.db, err = pgx.Connect(t.Context(), l.url)
		return err == nil
	})
	t.Cleanup(func() { _ = l.db.PgConn().Conn().Close() })
	_, err = l.db.Exec(t.Context(), "CREATE TABLE balances (id int, account text, amount int, balance int)")
	l.check(err)
	return l
}

func (l *ledger) check(err error) {
	if l.Helper(); err != nil {
		l.Fatal(err)
	}
}

// book sends bookings.
func (l *ledger) book(n int) {
	var records []*kgo.Record
	for range n {
		account, amount := fmt.Sprint("a", rand.IntN(40)), rand.IntN(2000)-900
		value := fmt.Appendf(nil, `{"id":%d,"account":%q,"amount":%d}`, l.sent, account, amount)
		records = append(records, &kgo.Record{Topic: "bookings", Key: []byte(account), Value: value})
		l.sent, l.total = l.sent+1, l.total+amount
	}
	l.check(l.kafka.ProduceSync(l.Context(), records...).FirstErr())
}

func (l *ledger) number(query string) (n int) {
	l.check(l.db.QueryRow(l.Context(), query).Scan(&n))
	return n
}

// awaitNew waits until some of the last n bookings are in the database.
func (l *ledger) awaitNew(n int) {
	l.Until("new bookings are in the database", func() bool { return l.number("SELECT coalesce(max(id), -1) FROM balances") >= l.sent-n })
}

// conclude has the database check that each booking is there once, with the running balance of its account.
func (l *ledger) conclude() {
	l.Until("all bookings are in the database", func() bool { return l.number("SELECT count(DISTINCT id) FROM balances") == l.sent })
	rows, total := l.number("SELECT count(*) FROM balances"), l.number("SELECT sum(amount) FROM balances")
	wrong := l.number("SELECT count(*) FROM (SELECT balance, sum(amount) OVER (PARTITION BY account ORDER BY id) AS due FROM balances) b WHERE balance <> due")
	if rows != l.sent || total != l.total || wrong > 0 {
		l.Errorf("%d rows for %d bookings, with the total %d instead of %d; %d balances are wrong", rows, l.sent, total, l.total, wrong)
	}
}

// carries reports whether the last checkpoint has tuples.
func (l *ledger) carries() bool {
	c := l.Status("ledger").Stats.Commit
	return c != nil && c.Carried > 0
}

// TestBalancesAreExactWithTuplesInFlight kills workers and changes the parallelism while checkpoints carry slow and failing tuples.
func TestBalancesAreExactWithTuplesInFlight(t *testing.T) {
	t.Parallel()
	l := newLedger(t)
	l.StartAll()
	l.book(500)
	l.Must("submit", "../testdata/topology/ledger.py", "--name", "ledger", "--", l.brokers, l.url, "faults")
	for round := range 4 {
		l.Until("a checkpoint carries tuples", func() bool {
			l.book(100)
			return l.carries()
		})
		if round == 2 {
			l.Must("rebalance", "ledger", "-e", "book=3")
		}
		for _, pid := range l.Agents[round%3].Workers() {
			_ = syscall.Kill(pid, syscall.SIGKILL) // it may have ended
		}
		l.book(500)
		l.awaitNew(500)
	}
	l.conclude()
}

// TestAgentsAreUpgradedOneByOne replaces the agents of a cluster under load. GSTORM_TEST_FORMER is the program of an earlier release;
// without it, this version replaces itself.
func TestAgentsAreUpgradedOneByOne(t *testing.T) {
	t.Parallel()
	l := newLedger(t)
	current := l.Program
	l.Program = cmp.Or(os.Getenv("GSTORM_TEST_FORMER"), current)
	l.StartAll()
	l.book(500)
	l.Must("submit", "../testdata/topology/ledger.py", "--name", "ledger", "--", l.brokers, l.url, "plain")
	l.awaitNew(500)
	l.Program = current
	for i := range l.Agents {
		l.book(500)
		l.Kill(i)
		l.Start(i)
		l.book(500)
		l.awaitNew(500)
	}
	l.Until("a checkpoint carries tuples", func() bool {
		l.book(1500) // work for longer than the pause before the next look
		return l.carries()
	})
	l.conclude()
	if saved := l.Must("state", "ledger", "--topology", "--export", "-"); !strings.Contains(saved, `"balance"`) {
		t.Errorf("the savepoint has no balances:\n%.500s", saved)
	}
}
