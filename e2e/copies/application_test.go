package copies

import (
	"fmt"
	"slices"
	"strings"
)

// payers is how many accounts an application has.
const payers = 200

// application is the part of a life that gets railsMigrations, while transactions move balances in one of its tables. Its methods do nothing for nil.
type application struct {
	*shop
	migrated int // how many of the migrations have run
}

func newApplication(l *life) *application {
	a := &application{shop: &shop{life: l, targetKind: l.kind, orders: 3, names: strings.NewReplacer("orders", "bills", "customers", "payers")}}
	a.fill()
	l.exec(l.source, "ALTER TABLE payers ADD balance BIGINT DEFAULT 0")
	l.exec(l.source, "INSERT INTO payers SELECT seq + 100, CONCAT('payer', seq), 'Kyiv', %d FROM "+l.dialect("generate_series(1, %d) seq", "seq_1_to_%d"), firstBalance, payers)
	l.exec(l.source, "CREATE TABLE receipts (id BIGINT PRIMARY KEY, bill_id BIGINT, FOREIGN KEY (bill_id) REFERENCES bills (id) ON DELETE CASCADE)")
	l.exec(l.target, "CREATE TABLE branches (id BIGINT PRIMARY KEY, balance BIGINT)")
	return a
}

func (a *application) capturedTables() []*table {
	if a == nil {
		return nil
	}
	return []*table{{name: "payers"}, {name: "bills"}, {name: "receipts"}}
}

// script returns the statements that keep the sums of the balances.
func (a *application) script() string {
	if a == nil {
		return ""
	}
	return fmt.Sprintf(`CREATE TABLE payers (id BIGINT PRIMARY KEY, balance BIGINT) WITH ('connector' = '%s_changes', 'url' = '%s', 'table' = 'payers');
CREATE TABLE branches (id BIGINT PRIMARY KEY, balance BIGINT) WITH ('connector' = '%[1]s', 'url' = '%[3]s', 'table' = 'branches');
INSERT INTO branches SELECT MOD(id, 7) AS id, SUM(balance) AS balance FROM payers GROUP BY MOD(id, 7);
`, a.kind, a.source.url, a.target.url)
}

// watchBalances fails the test if a reader of the copy or of the sums ever misses money. It returns after the first snapshots.
func (a *application) watchBalances(s *server) {
	if a == nil {
		return
	}
	b := &bank{life: a.life, server: s}
	b.watch(b.reader(), "SELECT COALESCE(SUM(balance), 0) FROM payers", payers*firstBalance)
	b.watch(b.reader(), "SELECT COALESCE(SUM(balance), 0) FROM branches", payers*firstBalance)
}

// advance moves some money, and usually runs the next migration in between.
func (a *application) advance() {
	if a == nil {
		return
	}
	b := &bank{life: a.life}
	for i := range 20 {
		amount := 1 + a.random.IntN(50)
		b.commit(add("payers", 101+a.random.IntN(payers), -amount), add("payers", 101+a.random.IntN(payers), amount))
		if i == 10 && a.migrated < len(railsMigrations) && a.random.IntN(5) > 0 {
			a.migrate(railsMigrations[a.migrated])
			a.migrated++
		}
	}
	a.cascade()
}

// cascade adds a bill with a receipt, and deletes the last such bill, whose receipt MySQL removes without a change in its binlog.
func (a *application) cascade() {
	a.exec(a.source, "DELETE FROM bills WHERE id IN (SELECT bill_id FROM receipts)")
	a.order()
	a.exec(a.source, "INSERT INTO receipts VALUES (%d, %[1]d)", a.orders)
}

func (a *application) differences() string {
	if a == nil {
		return ""
	}
	const weighted = "SELECT COALESCE(SUM(balance * MOD(id, 7)), 0) FROM %s"
	if want, got := a.query(a.source, weighted, "payers")[0], a.query(a.target, weighted, "branches")[0]; got != want {
		return fmt.Sprintf("the branches weigh %s, want %s", got, want)
	}
	const receipts = "SELECT id FROM receipts ORDER BY id"
	if got, err := a.target.query(receipts); !slices.Equal(got, a.query(a.source, receipts)) {
		return fmt.Sprintf("the copy has the receipts %v (%v)", got, err)
	}
	return a.difference()
}
