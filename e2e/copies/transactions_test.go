package copies

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/gstorm/gstorm/internal/model/transaction"
	"github.com/gstorm/gstorm/internal/testkit/harness"
	"github.com/gstorm/gstorm/internal/testkit/seed"
)

// A bank has so many accounts with the same balance at the start. largeTransfer has more changes than a sink's batch usually does.
const accounts, firstBalance, largeTransfer = 12_000, 100, 11_000

// bank is a source whose transactions only move money, and a target with the same tables.
type bank struct {
	*life
	server *server
}

func newBank(t *testing.T, s *server) *bank {
	first := seed.First()
	b := &bank{server: s, life: &life{
		t: t, kind: s.kind, seed: first, random: rand.New(rand.NewPCG(first, 1)), timing: rand.New(rand.NewPCG(first, 2)),
		source: s.create(t, "source"), target: s.create(t, "target"),
	}}
	for _, db := range []*database{b.source, b.target} {
		b.query(db, "CREATE TABLE accounts (id BIGINT PRIMARY KEY, branch BIGINT, balance BIGINT)")
		b.query(db, "CREATE TABLE vaults (id BIGINT PRIMARY KEY, balance BIGINT)")
	}
	return b
}

// eachBank runs a test for each kind of server.
func eachBank(t *testing.T, test func(t *testing.T, b *bank)) {
	harness.Slow(t, "half a minute")
	for _, kind := range []string{postgres, mysql} {
		t.Run(kind, func(t *testing.T) { test(t, newBank(t, startServer(t, kind))) })
	}
}

func (b *bank) openAccounts(n int) {
	numbers := b.dialect("generate_series(1, %d) seq", "seq_1_to_%d")
	b.query(b.source, "INSERT INTO accounts SELECT seq, seq %% 50, %d FROM "+numbers, firstBalance, n)
}

func (b *bank) commit(statements ...string) {
	for _, statement := range slices.Concat([]string{"BEGIN"}, statements, []string{"COMMIT"}) {
		b.query(b.source, "%s", statement)
	}
}

func add(table string, id, amount int) string {
	return fmt.Sprintf("UPDATE %s SET balance = balance + %d WHERE id = %d", table, amount, id)
}

// transfer commits a random transaction between accounts. Some of them begin and end branches.
func (b *bank) transfer() {
	from, to, amount := 1+b.random.IntN(accounts), 1+b.random.IntN(accounts), 1+b.random.IntN(50)
	switch n := b.random.IntN(100); {
	case n < 2:
		b.commitLarge()
	case n < 30:
		b.commit(fmt.Sprintf("UPDATE accounts SET branch = %d WHERE id = %d", 45+b.random.IntN(20), 1+b.random.IntN(20)))
	default:
		b.commit(add("accounts", from, -amount), add("accounts", to, amount))
	}
}

func (b *bank) commitLarge() {
	b.commit(fmt.Sprintf("UPDATE accounts SET balance = balance - 1 WHERE id <= %d", largeTransfer), add("accounts", 1+b.random.IntN(accounts), largeTransfer))
}

// disconnectSpouts ends the connections on which changes are sent, often inside a transaction.
func (b *bank) disconnectSpouts() {
	for _, id := range b.query(b.source, "%s", b.dialect("SELECT pid FROM pg_stat_replication", "SELECT id FROM information_schema.processlist WHERE command = 'Binlog Dump'")) {
		_, _ = b.source.query(fmt.Sprintf(b.dialect("SELECT pg_terminate_backend(%s)", "KILL %s"), id)) // it may have ended
	}
}

// job starts a job, and shows its log if the test fails.
func (b *bank) job(name, text string) *job {
	j := b.newJob(name, text)
	b.t.Cleanup(func() {
		if b.t.Failed() {
			b.t.Logf("log of %s:\n%s", name, harness.LastLines(j.log(), 40))
		}
	})
	return j
}

// copyTo returns a topology that copies both tables. target is the option of the sink that says where it writes.
func (b *bank) copyTo(builtin, target string) string {
	return fmt.Sprintf(`name: %s
config: {topology.max.spout.pending: 500}
spouts:
  - {id: changes, builtin: %s_changes, options: {url: %q, tables: [accounts, vaults], start: first, metadata: [operation, old, unchanged, table]}}
bolts:
  - {id: all, builtin: %[1]s, options: {%[4]s, table: "{table}", changes: true}}
streams:
  - {from: changes, to: all, grouping: {type: GLOBAL}}
`, builtin, b.kind, b.source.url, target)
}

func (b *bank) capturedAccounts() string {
	return fmt.Sprintf("CREATE TABLE accounts (id BIGINT PRIMARY KEY, branch BIGINT, balance BIGINT) WITH ('connector' = '%s_changes', 'url' = '%s', 'table' = 'accounts');\n",
		b.kind, b.source.url)
}

// reader returns a function that runs a query with one value in the target, by a connection of its own.
func (b *bank) reader() func(query string) (string, error) {
	db, err := b.server.connect(b.target.name)
	must(b.t, err)
	b.t.Cleanup(func() { must(b.t, db.close()) })
	return func(query string) (string, error) {
		rows, err := db.query(query)
		return strings.Join(rows, " "), err
	}
}

func (b *bank) await(read func(string) (string, error), query, want string) {
	b.t.Helper()
	harness.WaitFor(b.t, func() bool {
		got, _ := read(query)
		return got == want
	})
}

// watch waits until a query has a result, and then fails the test if it ever has another one. It polls until the test ends.
func (b *bank) watch(read func(string) (string, error), query string, want int) {
	b.await(read, query, fmt.Sprint(want))
	var ended atomic.Bool
	var polling sync.WaitGroup
	polling.Go(func() {
		for !ended.Load() {
			if got, err := read(query); err != nil || got != fmt.Sprint(want) {
				b.t.Errorf("%s is %s (%v), want %d", query, got, err, want)
				return
			}
		}
	})
	b.t.Cleanup(func() {
		ended.Store(true)
		polling.Wait()
	})
}

// churn runs transactions, and disconnects, kills or stops the jobs in between.
func (b *bank) churn(commit func(), jobs ...*job) {
	for round := range 6 {
		for range 100 {
			commit()
		}
		b.commitLarge()
		b.disconnectSpouts()
		for _, j := range jobs {
			if b.pause(); round%3 == 2 {
				must(b.t, j.cmd.Process.Signal(syscall.SIGTERM))
				<-j.ended
			}
			j.kill()
			j.start(false)
		}
	}
}

const (
	allMoney = "SELECT (SELECT COALESCE(SUM(balance), 0) FROM accounts) + (SELECT COALESCE(SUM(balance), 0) FROM vaults)"
	checksum = "SELECT COALESCE(SUM(balance * (id + branch)), 0) FROM accounts"
)

func TestACopyShowsOnlyCommittedStates(t *testing.T) {
	eachBank(t, func(t *testing.T, b *bank) {
		b.openAccounts(accounts)
		b.query(b.source, "INSERT INTO vaults VALUES (1, 0)")
		path := filepath.Join(t.TempDir(), "copy.db")
		file, err := sql.Open("sqlite", path+"?_pragma=journal_mode(wal)&_pragma=busy_timeout(60000)")
		must(t, err)
		t.Cleanup(func() { must(t, file.Close()) })
		_, err = file.Exec("CREATE TABLE accounts (id INTEGER PRIMARY KEY, branch INTEGER, balance INTEGER); CREATE TABLE vaults (id INTEGER PRIMARY KEY, balance INTEGER)")
		must(t, err)
		readFile := func(query string) (result string, err error) {
			err = file.QueryRow(query).Scan(&result)
			return result, err
		}

		toServer := b.job("server.yaml", b.copyTo(b.kind, fmt.Sprintf("url: %q", b.target.url)))
		toFile := b.job("file.yaml", b.copyTo("sqlite", fmt.Sprintf("path: %q", path)))
		for _, read := range []func(string) (string, error){b.reader(), readFile} {
			b.await(read, "SELECT COUNT(*) FROM vaults", "1")
			b.watch(read, allMoney, accounts*firstBalance)
		}
		b.churn(func() {
			b.transfer()
			b.commit(add("accounts", 1+b.random.IntN(accounts), -7), add("vaults", 1, 7))
		}, toServer, toFile)
		want := b.query(b.source, checksum)[0]
		b.await(b.reader(), checksum, want)
		b.await(readFile, checksum, want)
	})
}

func TestBalancesAddUpDuringMigrations(t *testing.T) {
	eachBank(t, func(t *testing.T, b *bank) {
		b.openAccounts(accounts)
		b.query(b.source, "INSERT INTO vaults VALUES (1, 0)")
		j, read := b.job("copy.yaml", b.copyTo(b.kind, fmt.Sprintf("url: %q, migrate: true", b.target.url))), b.reader()
		b.await(read, "SELECT COUNT(*) FROM vaults", "1")
		b.watch(read, allMoney, accounts*firstBalance)
		b.query(b.source, "ALTER TABLE accounts ADD fee0 INT DEFAULT 3")
		renames := 0
		b.churn(func() {
			if b.transfer(); b.random.IntN(40) == 0 {
				b.query(b.source, "ALTER TABLE accounts RENAME COLUMN fee%d TO fee%d", renames, renames+1)
				renames++
			}
			b.commit(add("accounts", 1+b.random.IntN(accounts), -7), add("vaults", 1, 7))
		}, j)
		b.await(b.reader(), checksum, b.query(b.source, checksum)[0])
		b.await(b.reader(), fmt.Sprintf("SELECT SUM(fee%d) FROM accounts", renames), fmt.Sprint(3*accounts))
	})
}

func TestTheTablesOfQueriesShowOnlyCommittedStates(t *testing.T) {
	const view = "CREATE VIEW sums AS SELECT branch AS id, SUM(balance) AS balance FROM accounts GROUP BY branch;\n"
	queries := map[string]string{
		"plain":    "SELECT id, balance FROM accounts",
		"grouped":  "SELECT branch AS id, SUM(balance) AS balance FROM accounts GROUP BY branch",
		"shared":   "SELECT id, balance FROM sums",
		"regroups": "SELECT MOD(id, 7) AS id, SUM(balance) AS balance FROM sums GROUP BY MOD(id, 7)",
		"joined":   "SELECT a.id, s.balance - (SELECT SUM(balance) FROM accounts WHERE branch = a.id) + a.total AS balance FROM sums s JOIN (SELECT branch AS id, SUM(balance) AS total FROM accounts GROUP BY branch) a ON a.id = s.id",
	}
	eachBank(t, func(t *testing.T, b *bank) {
		b.openAccounts(accounts)
		script := b.capturedAccounts() + view
		for name, query := range queries {
			table := "CREATE TABLE " + name + " (id BIGINT PRIMARY KEY, balance BIGINT)"
			b.query(b.target, "%s", table)
			script += fmt.Sprintf("%s WITH ('connector' = '%s', 'url' = '%s', 'table' = '%s');\nINSERT INTO %[4]s %s;\n", table, b.kind, b.target.url, name, query)
		}
		j := b.job("tables.sql", script)
		for name := range queries {
			b.watch(b.reader(), "SELECT COALESCE(SUM(balance), 0) FROM "+name, accounts*firstBalance)
		}
		b.churn(b.transfer, j)
		want := b.query(b.source, "SELECT SUM(balance * branch) FROM accounts")[0]
		for _, name := range []string{"grouped", "shared", "joined"} {
			b.await(b.reader(), "SELECT COALESCE(SUM(balance * id), 0) FROM "+name, want)
		}
	})
}

func TestAQueryEmitsEachCommittedStateAndNoOther(t *testing.T) {
	eachBank(t, func(t *testing.T, b *bank) {
		b.openAccounts(accounts)
		path := filepath.Join(t.TempDir(), "totals.json")
		j := b.job("totals.sql", b.capturedAccounts()+fmt.Sprintf(`
			CREATE TABLE totals (total BIGINT) WITH ('connector' = 'filesystem', 'path' = '%s', 'format' = 'json');
			INSERT INTO totals SELECT SUM(balance) AS total FROM accounts HAVING COUNT(*) = %d`, path, accounts))
		emitted := func() (totals []int) {
			text, _ := os.ReadFile(path) // it may not exist yet
			for line := range strings.Lines(string(text)) {
				var change struct{ Total int }
				if json.Unmarshal([]byte(line), &change) == nil {
					totals = append(totals, change.Total)
				}
			}
			return totals
		}
		harness.WaitFor(t, func() bool { return len(emitted()) > 0 })
		want := []int{accounts * firstBalance}
		b.churn(func() {
			b.transfer()
			b.commit(add("accounts", 1, 1_000_000), add("accounts", 2, 1), add("accounts", 1, -1_000_000))
			b.commit(add("accounts", 3, 1))
			want = append(want, want[0]+len(want), want[0]+len(want)+1)
		}, j)
		harness.WaitFor(t, func() bool { return slices.Contains(emitted(), want[len(want)-1]) })
		if got := emitted(); !slices.Equal(got, want) {
			t.Errorf("the query has emitted %d totals, want the %d that were committed; the first others are %v", len(got), len(want),
				slices.DeleteFunc(got[:min(len(got), 50)], func(total int) bool { return slices.Contains(want, total) }))
		}
	})
}

func TestTransactionsStayWholeInTheRunOfARebuild(t *testing.T) {
	eachBank(t, func(t *testing.T, b *bank) {
		const sum = "SELECT COALESCE(SUM(balance), 0) FROM vaults"
		b.openAccounts(accounts)
		j := b.job("totals.sql", b.capturedAccounts()+fmt.Sprintf(`
			CREATE TABLE vaults (id BIGINT PRIMARY KEY, balance BIGINT) WITH ('connector' = '%s', 'url' = '%s', 'table' = 'vaults');
			INSERT INTO vaults SELECT branch AS id, SUM(balance) AS balance FROM accounts GROUP BY branch`, b.kind, b.target.url))
		b.await(b.reader(), sum, fmt.Sprint(accounts*firstBalance))
		must(t, j.cmd.Process.Signal(syscall.SIGTERM))
		<-j.ended
		j.flags = []string{"--rebuild", "vaults"}
		j.start(false)
		harness.WaitFor(t, func() bool { return strings.Contains(j.log(), "the rebuild is complete") })
		b.watch(b.reader(), sum, accounts*firstBalance)
		for range 300 {
			b.transfer()
		}
		b.commitLarge()
		b.await(b.reader(), "SELECT COALESCE(SUM(balance * id), 0) FROM vaults", b.query(b.source, "SELECT SUM(balance * branch) FROM accounts")[0])
	})
}

func TestATransactionBeyondTheLimitIsCopiedAndLogged(t *testing.T) {
	eachBank(t, func(t *testing.T, b *bank) {
		b.query(b.source, "INSERT INTO vaults VALUES (1, 0)")
		j := b.job("copy.yaml", b.copyTo(b.kind, fmt.Sprintf("url: %q", b.target.url)))
		read := b.reader()
		b.await(read, "SELECT COUNT(*) FROM vaults", "1")
		const rows = transaction.MostChanges + 1000
		b.openAccounts(rows)
		b.await(read, "SELECT COUNT(*) FROM accounts", fmt.Sprint(rows))
		if n := strings.Count(j.log(), "so it is split"); n != 1 {
			t.Errorf("the log mentions the split %d times, want once", n)
		}
	})
}

func TestTheChangesOfAFlowAreThoseOfCommits(t *testing.T) {
	harness.Slow(t, "ten seconds")
	b := newBank(t, startServer(t, postgres))
	b.openAccounts(1)
	b.query(b.source, "INSERT INTO accounts VALUES (2, 2, 200)")
	b.query(b.target, "CREATE TABLE events (operation TEXT, balance BIGINT); CREATE UNIQUE INDEX ON accounts (balance)")
	b.job("flow.rb", fmt.Sprintf(`require "gstorm"
class Bank < Gstorm::Topology
  accounts = table(Builtin["postgres_changes", url: %q, tables: "accounts", types: { id: Integer, branch: Integer, balance: Integer }], key: :id)
  accounts.select { |a| a.balance > 0 }.to Builtin["postgres", url: %q, table: "accounts"]
  accounts.select { |a| a.balance > 1000 }.changes.map(:operation, :balance) { |c| [c.operation, (c.new || c.old).balance] }
          .to Builtin["postgres", url: %[2]q, table: "events"]
end`, b.source.url, b.target.url))
	read := b.reader()
	b.await(read, "SELECT COUNT(*) FROM accounts", "2")
	b.commit(add("accounts", 1, 5000), add("accounts", 2, -100), add("accounts", 1, -4900)) // a swap, which the unique index only takes in steps
	b.await(read, "SELECT balance FROM accounts ORDER BY id", "200 100")
	b.commit(add("accounts", 2, 3000), add("accounts", 2, -1000))
	b.await(read, "SELECT COUNT(*) FROM events WHERE balance = 2100", "1")
	if got := b.query(b.target, "SELECT operation || ' ' || balance FROM events"); !slices.Equal(got, []string{"insert 2100"}) {
		t.Errorf("the events are %q, want only the insert of 2100", got)
	}
}
