package rebuild

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"
)

type verdict struct {
	Equal   bool
	Repair  string
	Outputs []struct {
		Name   string
		Tables []struct{ Missing, Extra, Different, Changed int }
	}
	text string
}

func (j *job) verify() (v verdict) {
	j.Helper()
	cmd := j.command("verify", j.file, "--state", j.state, "--json")
	var log strings.Builder
	cmd.Stderr = &log
	out, err := cmd.Output()
	if v.text = string(out) + log.String(); json.Unmarshal(out, &v) != nil || v.Equal != (err == nil) {
		j.Fatalf("verify ends with %v:\n%s", err, v.text)
	}
	return v
}

// differences returns the counts of the outputs that have some.
func (v verdict) differences() (found []string) {
	for _, o := range v.Outputs {
		for _, t := range o.Tables {
			if t.Missing+t.Extra+t.Different > 0 {
				found = append(found, fmt.Sprint(o.Name, " ", t.Missing, t.Extra, t.Different))
			}
		}
	}
	return found
}

func (s *shop) verifyUnderTraffic() verdict { return s.verifyWhile(func() { s.feed() }) }

// verifyWhile feeds the job for as long as verify runs.
func (j *job) verifyWhile(feed func()) (v verdict) {
	done := make(chan struct{})
	var verifying sync.WaitGroup
	verifying.Go(func() {
		defer close(done)
		v = j.verify()
	})
	defer verifying.Wait()
	for {
		select {
		case <-done:
			return v
		case <-time.After(40 * time.Millisecond):
			feed()
		}
	}
}

func (s *shop) verifyAndRepair(flags ...string) {
	s.start(flags...)
	for range *edits {
		s.agree()
		if v := s.verifyUnderTraffic(); !v.Equal && (v.differences() != nil || !strings.Contains(v.text, "rows meanwhile: stop the job")) {
			s.Fatalf("a healthy job differs:\n%s\n%s", v.text, s.read(s.file))
		}
		s.db("INSERT INTO steady VALUES ('ghost', 1, 1)")
		if v := s.verifyUnderTraffic(); !slices.Equal(v.differences(), []string{"steady 0 1 0"}) {
			s.Fatalf("one row was added:\n%s", v.text)
		}
		s.agreeWithGhost()
		keys := s.db("SELECT k FROM totals ORDER BY k")
		s.random.Shuffle(len(keys), func(i, k int) { keys[i], keys[k] = keys[k], keys[i] })
		deleted, changed := s.random.IntN(len(keys)/2+1), s.random.IntN(len(keys)/2+1)
		s.db("DELETE FROM totals WHERE k IN ('" + strings.Join(keys[:deleted], "','") + "')")
		s.db("UPDATE totals SET b = b + 1 WHERE k IN ('" + strings.Join(keys[deleted:deleted+changed], "','") + "')")
		s.db("INSERT INTO totals VALUES ('ghost', NULL, 1)")
		v := s.verify()
		if want := []string{"steady 0 1 0", fmt.Sprint("totals ", deleted, 1, changed)}; !slices.Equal(v.differences(), want) {
			s.Fatalf("want %q:\n%s", want, v.text)
		}
		s.signal(syscall.SIGTERM)
		repair := slices.DeleteFunc(strings.Fields(v.Repair)[len(strings.Fields("gstorm run FILE --state DIR")):], func(word string) bool { return word == "--catch-up" })
		s.start(append(repair, flags...)...)
		s.logs("the rebuild is complete")
		s.agree()
		if v := s.verify(); !v.Equal {
			s.Fatalf("the job differs after its repair:\n%s", v.text)
		}
		s.signal(syscall.SIGTERM)
		s.start(append(s.edit("totals", "seen"), flags...)...)
		s.logs("the rebuild is complete")
	}
}

// agreeWithGhost waits until the job has written all input.
func (s *shop) agreeWithGhost() {
	s.db("DELETE FROM steady WHERE k = 'ghost'")
	s.agree()
	s.db("INSERT INTO steady VALUES ('ghost', 1, 1)")
}

func TestVerifyRandomJobsInADirectory(t *testing.T) {
	s := newShop(t, 6)
	s.onFiles()
	s.verifyAndRepair()
}

func TestVerifyRandomJobsWithKafkaAndPostgreSQL(t *testing.T) {
	s := newShop(t, 7)
	s.onServers(t)
	s.verifyAndRepair()
}

// BenchmarkVerify compares verify with a first run, for a small and a large table.
func BenchmarkVerify(b *testing.B) {
	for name, query := range map[string]string{
		"totals": "SELECT shop, count(*), sum(cents) FROM orders GROUP BY shop",
		"rows":   "SELECT CAST(id AS STRING), id % 7, cents FROM orders",
	} {
		b.Run(name, func(b *testing.B) {
			j := newJob(b, "job.sql")
			file, err := os.Create(j.path("in.json"))
			j.must(err)
			out := bufio.NewWriter(file)
			for i := range *rows {
				_, _ = fmt.Fprintf(out, `{"id":%d,"shop":"s%d","cents":%d}`+"\n", i, i*7919%10_000, i%1000) // Flush fails too
			}
			j.must(out.Flush())
			j.must(file.Close())
			j.write(j.file, "CREATE TABLE orders (id BIGINT, shop STRING, cents INT) WITH ('connector' = 'filesystem', 'path' = 'in.json');"+
				"CREATE TABLE result"+resultTable+" WITH ('connector' = 'sqlite', 'path' = 'out.db', 'table' = 'result'); INSERT INTO result "+query)
			seconds := map[string]float64{}
			for _, command := range []string{"run", "verify"} {
				cmd, begun := j.command(command, j.file, "--state", j.state, "--set", "gstorm.state.memory.mb=256"), time.Now()
				if out, err := cmd.CombinedOutput(); err != nil {
					b.Fatalf("%v: %s", err, out)
				}
				seconds[command] = time.Since(begun).Seconds()
				b.ReportMetric(seconds[command], command+"-s")
				b.ReportMetric(float64(cmd.ProcessState.SysUsage().(*syscall.Rusage).Maxrss)/1024, command+"-MB")
			}
			b.ReportMetric(seconds["run"]/seconds["verify"], "rate-ratio")
		})
	}
}

func TestABusyTotalIsOnlyEqualIfItWasRight(t *testing.T) {
	const job = "CREATE TABLE orders (cents INT) WITH ('connector' = 'filesystem', 'path' = 'in.json', 'follow' = 'true', 'poll' = '0.01');" +
		"CREATE TABLE total (k INT PRIMARY KEY, cents BIGINT) WITH ('connector' = 'sqlite', 'path' = 'out.db', 'table' = 'total');" +
		"INSERT INTO total SELECT 1, sum(cents) FROM orders"
	j := newJob(t, "job.sql")
	j.write(j.file, job)
	j.write("in.json", `{"cents": 1}`+"\n")
	j.finish("--catch-up")
	j.start()
	feed := func() { j.append("in.json", `{"cents": 1}`+"\n") }
	for attempt := 1; !j.verifyWhile(feed).Equal; attempt++ { // a checkpoint can have tuples in flight
		if attempt == 5 {
			t.Fatal("a right total is never equal")
		}
	}
	j.write(j.file, strings.Replace(job, "sum(cents)", "sum(cents) + 1000000", 1))
	if v := j.verifyWhile(feed); v.Equal {
		t.Fatalf("a wrong total is equal:\n%s", v.text)
	}
}
