package rebuild

import (
	"fmt"
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/gstorm/gstorm/internal/sys/pace"
)

func order(shop string, cents, second int) string {
	return fmt.Sprintf(`{"shop":%q,"cents":%d,"ts":%d}`, shop, cents, 1_700_000_040+second)
}

func (j *job) replace(old, now string) { j.write(j.file, strings.ReplaceAll(j.read(j.file), old, now)) }

func (j *job) plans(starts bool, text string, flags ...string) {
	j.Helper()
	if plan, ok := j.plan(flags...); ok != starts || !strings.Contains(plan, text) {
		j.Fatalf("with %q the version starts: %t, and its plan should have %q:\n%s", flags, ok, text, plan)
	}
}

// newScript returns a job over files that end.
func newScript(t *testing.T, statements string) *job {
	t.Parallel()
	j := newJob(t, "job.sql")
	j.write(j.file, `CREATE TABLE orders (shop STRING, cents INT, ts TIMESTAMP(3), seen AS PROCTIME(), WATERMARK FOR ts AS ts) WITH ('connector' = 'filesystem', 'path' = 'in*.json');
CREATE TABLE sums (total BIGINT) WITH ('connector' = 'filesystem', 'path' = 'sums.json');
`+statements)
	j.append("in1.json", order("a", 1, 0), order("b", 2, 1), order("a", 4, 60))
	return j
}

const spent = "CREATE MATERIALIZED VIEW spent AS SELECT shop, sum(cents) AS cents FROM orders WHERE shop <> 'x' GROUP BY shop;"

func (j *job) shows(view string, rows ...string) {
	j.Helper()
	j.until(view, func() string { return differ(rows, j.view(view)) })
}

func TestWindowsThatClosedAtTheEndOfTheInputAreWrittenOnce(t *testing.T) {
	j := newScript(t, "INSERT INTO sums SELECT sum(cents) FROM TUMBLE(orders, ts, INTERVAL '1' MINUTE) GROUP BY window_start, window_end")
	j.finish()
	j.replace("sum(cents)", "sum(cents * 10)")
	j.finish("--rebuild", "sums")
	j.has("sums.json", `{"total":3}`, `{"total":4}`)

	j.replace("* 10", "* 100")
	j.append("in2.json", order("a", 8, 120))
	j.finish("--rebuild", "sums")
	j.has("sums.json", `{"total":3}`, `{"total":4}`, `{"total":800}`)

	for range 2 { // the same command is applied once
		j.finish("--rebuild", "sums", "--write")
		j.has("sums.json", `{"total":3}`, `{"total":4}`, `{"total":800}`, `{"total":300}`, `{"total":400}`, `{"total":800}`)
	}
}

func TestWindowsOfAnotherSizeNeedConsent(t *testing.T) {
	j := newScript(t, "INSERT INTO sums SELECT sum(cents) FROM TUMBLE(orders, ts, INTERVAL '1' MINUTE) GROUP BY window_start, window_end")
	j.finish()
	j.replace("MINUTE", "HOUR")
	j.plans(false, "can miss or repeat", "--rebuild", "sums")
	j.append("in1.json", order("a", 8, 61))
	j.finish("--rebuild", "sums", "--write")
	j.has("sums.json", `{"total":3}`, `{"total":4}`, `{"total":15}`)
}

func TestAnotherSpellingOfATargetIsNotFilledAgain(t *testing.T) {
	j := newScript(t, "INSERT INTO sums SELECT cents FROM orders")
	j.finish()
	j.must(os.Symlink(".", j.path("here")))
	j.replace("'sums.json", "'here/sums.json")
	j.plans(false, "may be its former target", "--rebuild", "sums")
}

func TestAnEditedFunctionIsRebuiltAgain(t *testing.T) {
	j := newScript(t, "CREATE FUNCTION fee RETURNS BIGINT AS 'fees.py:flat';"+strings.Replace(spent, "sum(cents)", "sum(fee(cents))", 1))
	for _, fee := range []int{1, 10, 100} {
		j.write("fees.py", fmt.Sprintf("def flat(cents): return %d\ndef free(cents): return 0\n", fee))
		j.finish("--rebuild", "spent")
		j.shows("spent", fmt.Sprintf(`["a",%d]`, 2*fee), fmt.Sprintf(`["b",%d]`, fee))
	}
	j.replace(":flat", ":free")
	j.plans(false, "--rebuild spent")
}

func TestAFormerSourceIsNamedAlsoAfterARun(t *testing.T) {
	j := newScript(t, spent)
	j.finish()
	j.append("fixed.json", order("a", 8, 61))
	j.replace("in*.json", "fixed.json")
	j.finish()
	j.plans(false, "what it has read from path=in*.json", "--rebuild", "spent")
	j.finish("--rebuild", "spent", "--reset-state", "orders")
	j.shows("spent", `["a",8]`)
}

func TestColumnsThatMoveAreAnnounced(t *testing.T) {
	j := newScript(t, `CREATE TABLE sales (net INT, tax INT) WITH ('connector' = 'filesystem', 'path' = 'sales.csv');
INSERT INTO sums SELECT sum(net) FROM sales`)
	j.append("sales.csv", "100,19")
	j.finish()
	j.replace("net INT, tax INT", "tax INT, net INT")
	j.plans(true, "has read net from column 1")
	j.replace("total BIGINT", "cents BIGINT")
	j.plans(true, "writes the column cents in place of total")
}

func TestAViewIsRebuiltWithItsReaders(t *testing.T) {
	j := newScript(t, spent+"CREATE MATERIALIZED VIEW turnover AS SELECT sum(cents) AS cents FROM spent")
	j.finish()
	j.replace("'x'", "'a'")
	j.finish("--rebuild", "spent")
	j.shows("turnover", `[2]`)
}

func TestANewQueryGetsTheHistory(t *testing.T) {
	j := newScript(t, spent)
	j.finish()
	j.append(j.file, "INSERT INTO sums SELECT cents FROM orders")
	j.append("in1.json", order("b", 8, 61))
	j.finish("--rebuild", "sums")
	j.has("sums.json", `{"total":1}`, `{"total":2}`, `{"total":4}`, `{"total":8}`)
	j.shows("spent", `["a",5]`, `["b",10]`)
}

func TestMissingHistoryNeedsConsent(t *testing.T) {
	j := newScript(t, spent)
	j.append("in2.json", order("a", 8, 61))
	j.finish()
	j.replace("'x'", "'y'")
	j.plans(false, "A rebuild reads about 4 records of orders")
	j.plans(false, "did you mean spent?", "--rebuild", "spend")
	j.plans(false, "orders is a source", "--rebuild", "orders")
	j.must(os.Remove(j.path("in1.json")))
	j.plans(false, "in1.json", "--rebuild", "spent")
	if out, err := j.command("run", j.file, "--state", j.state, "--rebuild", "spent").CombinedOutput(); err == nil {
		t.Fatalf("it has run:\n%s", out)
	}
	j.shows("spent", `["a",13]`, `["b",2]`)
	j.finish("--rebuild-anyway", "spent")
	j.shows("spent", `["a",8]`, `["b",2]`) // it could not have computed the row of b
}

func TestTheRepairOfAnEditedFileNeedsTheArchivedOnes(t *testing.T) {
	j := newScript(t, spent)
	j.append("in2.json", order("a", 8, 61))
	j.finish()
	j.write("in2.json", order("a", 9, 61)+"\n")
	j.must(os.Rename(j.path("in1.json"), j.path("archived.json")))
	repair := []string{"--reset-state", "orders", "--rebuild", "spent"}
	j.plans(false, "unless you restore them first: in1.json", repair...)
	j.must(os.Rename(j.path("archived.json"), j.path("in1.json")))
	j.finish(repair...)
	j.shows("spent", `["a",14]`, `["b",2]`)
}

func TestTheRepairOfAnUploadNeedsTheEarlierOnesOfItsName(t *testing.T) {
	j := newScript(t, spent)
	j.finish()
	j.write("in1.json", order("a", 8, 61)+"\n")
	j.finish("--accept-loss")
	j.write("in1.json", order("a", 9, 61)+"\n")
	j.plans(false, "3 lines of in1.json were read, and then removed", "--reset-state", "orders", "--rebuild", "spent")
}

func TestAnEditDuringARebuildStartsItAgainOrIsRefused(t *testing.T) {
	j := newScript(t, spent)
	j.finish()
	j.replace("'x'", "'a'")
	j.append("in1.json", order("a", 8, 61))
	j.start(append(pause("orders", 1), "--rebuild", "spent")...)
	j.logs(pace.Stored)
	j.signal(syscall.SIGTERM)
	j.shows("spent", `["a",5]`, `["b",2]`)
	j.plans(true, "the rebuild resumes")
	j.replace("'a'", "'b'")
	j.plans(false, "the rebuild of spent is not complete")
	j.finish("--rebuild", "spent")
	j.shows("spent", `["a",13]`)
}

func TestAResetOfASharedSourceIsAnnounced(t *testing.T) {
	j := newScript(t, spent+"INSERT INTO sums SELECT cents FROM orders")
	j.finish()
	j.plans(true, "count twice in spent.sql, sums.sink", "--reset-state", "orders")
}

func TestAResetOfAQueryAndOneOfItsSourcesNamesTheOther(t *testing.T) {
	const refunds = "CREATE TABLE refunds (shop STRING, cents BIGINT) WITH ('connector' = 'filesystem', 'path' = 'refunds.json');"
	j := newScript(t, refunds+"CREATE MATERIALIZED VIEW spent AS SELECT sum(cents) AS cents FROM (SELECT cents FROM orders UNION ALL SELECT -cents FROM refunds)")
	j.write("refunds.json", order("a", 1, 1))
	j.finish()
	j.plans(true, "spent.sql is reset, and lacks the earlier rows of refunds", "--reset-state", "orders", "--reset-state", "spent.sql")
}

func TestARebuildSupersedesDeadLetters(t *testing.T) {
	j := newScript(t, strings.Replace(spent, "sum(cents)", "sum(12 / (cents - 1))", 1))
	j.finish("--set", "gstorm.retry.max=1")
	j.replace("(cents - 1)", "cents")
	j.finish("--rebuild", "spent")
	j.shows("spent", `["a",15]`, `["b",6]`)
	j.logs("dead letters are removed")
}

// flow has a shared step in Ruby, and after it a count that stays, and a count and windows that are edited.
const flow = `require "gstorm"
class Job < Gstorm::Topology
  configure { set "gstorm.time.field", "ts" }
  orders = stream(Builtin["json_lines", path: "in.json", follow: true, fields: %w[shop cents ts]], id: :orders)
  parsed = orders.map(:shop, :cents) { |t| [t.shop.upcase, t.cents] }.name(:parsed)
  parsed.group_by(:shop).count(:n).name(:all).to(Builtin["sqlite", path: "out.db", table: "every", upsert: "shop"], id: :every)
  large = parsed.filter { |t| t.cents > 0 }.name(:large)
  large.group_by(:shop).count(:n).parallelism(2).to(Builtin["sqlite", path: "out.db", table: "large", upsert: "shop"], id: :counts)
  large.tumbling_window(60).sum(:cents).project(:cents).to(Builtin["file", path: "sums.json", format: "json"], id: :sums)
end
`

func TestABranchOfAFlowIsRebuiltAfterASharedStep(t *testing.T) {
	t.Parallel()
	j := newJob(t, "job.rb")
	db := j.sqlite()
	table := func(name string, rows ...string) {
		t.Helper()
		j.until(name, func() string { return differ(rows, db("SELECT shop || n FROM "+name)) })
	}
	j.write(j.file, flow)
	j.append("in.json", order("a", 1, 0), order("b", 20, 1), order("a", 4, 60), order("b", 80, 61))
	j.start("--drain-limit", "1m")
	table("large", "A2", "B2")
	j.has("sums.json", `{"cents":21}`)
	j.signal(syscall.SIGTERM)

	j.replace("t.cents > 0", "t.cents > 10")
	j.append("in.json", order("b", 100, 62), order("c", 200, 125))
	j.start(append(pause("orders", 2), "--rebuild", "large")...)
	j.logs(pace.Stored)
	table("every", "A2", "B3", "C1")
	table("large", "A2", "B2")
	j.signal(syscall.SIGKILL)

	j.append("in.json", order("c", 1, 126)) // a checkpoint can have the last tuples without their watermark
	j.start()
	table("large", "B3", "C1")
	j.has("sums.json", `{"cents":21}`, `{"cents":180}`)
	table("every", "A2", "B3", "C2")
}

func TestWindowsThatTheEndOfTheInputHasClosedReachTheBranch(t *testing.T) {
	t.Parallel()
	j := newJob(t, "job.rb")
	db := j.sqlite()
	j.write(j.file, `require "gstorm"
class Job < Gstorm::Topology
  configure { set "gstorm.time.field", "ts" }
  minutes = stream(Builtin["json_lines", path: "in.json", fields: %w[shop cents ts]]).group_by(:shop).tumbling_window(60).sum(:cents).name(:minutes)
  minutes.project(:cents).to(Builtin["file", path: "sums.json", format: "json"], id: :sums)
  minutes.group_by(:shop).count(:n).to(Builtin["sqlite", path: "out.db", table: "busy", upsert: "shop"], id: :busy)
end
`)
	j.append("in.json", order("a", 1, 0), order("a", 2, 60), order("b", 4, 61))
	j.finish()
	for _, name := range []string{"busy", "minutes"} { // the window is shared, and then in the branch
		j.finish("--rebuild", name)
		j.until(name, func() string { return differ([]string{"a2", "b1"}, db("SELECT shop || n FROM busy")) })
		j.has("sums.json", `{"cents":1}`, `{"cents":2}`, `{"cents":4}`)
	}
}
