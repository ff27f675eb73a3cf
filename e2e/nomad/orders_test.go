package nomad

import (
	"bufio"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/gstorm/gstorm/connectors/connectortest"
)

const perSecond = 100 // orders

// orders is testdata/orders.py with a steady stream of orders. Its input and output are files, which all clients share.
type orders struct {
	*operator
	shared string
	sent   atomic.Int64
	stop   func() // ends the stream

	rows   []row // of the output, so far
	offset int64 // of the next row in the file
}

type row struct {
	ID, Balance, Version int
	Account, Allocation  string
	Handled              float64
	Texts                []string
}

func order(id int) (account string, amount int) { return fmt.Sprint("a", id*7%23), id*7919%2000 - 900 }

func newOrders(o *operator) *orders {
	s := &orders{operator: o, shared: o.TempDir()}
	s.edit(1, "")
	s.check(os.WriteFile(filepath.Join(s.shared, "balances"), nil, 0o600))
	input, err := os.Create(filepath.Join(s.shared, "orders"))
	s.check(err)
	ctx, cancel := context.WithCancel(o.Context())
	var sending sync.WaitGroup
	sending.Go(func() {
		defer func() { _ = input.Close() }()
		for tick := time.Tick(time.Second / perSecond); ctx.Err() == nil; <-tick {
			id := int(s.sent.Add(1) - 1)
			account, amount := order(id)
			_, _ = fmt.Fprintf(input, `{"id":%d,"account":%q,"amount":%d}`+"\n", id, account, amount) // conclude notices one that is missing
		}
	})
	s.stop = func() { cancel(); sending.Wait() }
	s.Cleanup(s.stop)
	return s
}

// edit writes a version of orders.py.
func (s *orders) edit(version int, fault string) {
	s.write("orders.py", strings.NewReplacer(
		`"DIRECTORY"`, fmt.Sprintf("%q", s.shared), "VERSION = 1", fmt.Sprint("VERSION = ", version), `FAULT = ""`, fmt.Sprintf("FAULT = %q", fault),
	).Replace(s.read("testdata/orders.py")))
}

// serveBucket starts S3 with the bucket "bucket". Only the test's commands get its variables, not Nomad's clients.
func (o *operator) serveBucket() {
	address := serverIP + ":8333"
	for name, value := range map[string]string{"ENDPOINT_URL": "http://" + address, "REGION": "us-east-1", "ACCESS_KEY_ID": "dummy", "SECRET_ACCESS_KEY": "dummy"} {
		o.Setenv("AWS_"+name, value)
	}
	// The parts of SeaweedFS find each other by sockets in /tmp that are named after their ports, so two servers with the same /tmp would mix.
	const isolated = `exec 3<"$GSTORM_TEST_NOMAD/weed"; mount -t tmpfs tmpfs /tmp; exec /proc/self/fd/3 "$@"`
	connectortest.Start(o.T, address, "", []string{"unshare"}, func(_ connectortest.Server, port string) (arguments, environment []string) {
		return []string{
			"--mount", "sh", "-ec", isolated, "weed",
			"server", "-dir", "/tmp", "-ip", serverIP, "-s3", "-s3.port", port, "-volume.max", "100", "-master.volumeSizeLimitMB", "64", "-master.telemetry=false",
		}, nil
	})
	store, err := minio.New(address, &minio.Options{Creds: credentials.NewStaticV4("dummy", "dummy", ""), Region: "us-east-1"})
	o.check(err)
	o.until("the bucket exists", func() bool { return store.MakeBucket(o.Context(), "bucket", minio.MakeBucketOptions{}) == nil })
}

// serveFiles starts files.example.com, which serves what was uploaded by PUT.
func (o *operator) serveFiles() {
	dir := o.TempDir()
	routes := http.NewServeMux()
	routes.Handle("GET /gstorm/", http.StripPrefix("/gstorm", http.FileServer(http.Dir(dir))))
	routes.HandleFunc("PUT /gstorm/{name}", func(w http.ResponseWriter, r *http.Request) {
		content, err := io.ReadAll(r.Body)
		if err == nil {
			err = os.WriteFile(filepath.Join(dir, filepath.Base(r.PathValue("name"))), content, 0o600)
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
		}
	})
	listener, err := net.Listen("tcp", serverIP+":80")
	o.check(err)
	server := &http.Server{Handler: routes, ReadHeaderTimeout: time.Minute}
	go func() { _ = server.Serve(listener) }()
	o.Cleanup(func() { _ = server.Close() })
}

// follow adds the new complete lines of the output to rows.
func (s *orders) follow() {
	s.Helper()
	file, err := os.Open(filepath.Join(s.shared, "balances"))
	s.check(err)
	defer func() { _ = file.Close() }()
	_, err = file.Seek(s.offset, io.SeekStart)
	s.check(err)
	for lines := bufio.NewReader(file); ; {
		line, err := lines.ReadBytes('\n')
		if err != nil {
			return
		}
		var r row
		s.check(json.Unmarshal(line, &r))
		s.rows, s.offset = append(s.rows, r), s.offset+int64(len(line))
	}
}

// flows waits until the output has the orders of the next second, and returns their rows.
func (s *orders) flows() (rows []row) {
	s.Helper()
	from := int(s.sent.Load())
	s.until("new orders are in the output", func() bool {
		s.follow()
		rows = slices.DeleteFunc(slices.Clone(s.rows), func(r row) bool { return r.ID < from || r.ID >= from+perSecond })
		return len(rows) >= perSecond
	})
	return rows
}

// sharedBy waits until so many allocations handle orders.
func (s *orders) sharedBy(count int) {
	s.Helper()
	s.until(fmt.Sprint(count, " allocations handle orders"), func() bool {
		seen := map[string]bool{}
		for _, r := range s.flows() {
			seen[r.Allocation] = true
		}
		return len(seen) == count
	})
}

// step does something, after which a version must run. It logs the longest time in which some account had no order handled, although each gets one
// every 0.23 s, and the longest in which none had.
func (s *orders) step(what string, version int, do func()) {
	s.Helper()
	from := max(len(s.rows)-perSecond, 0)
	do()
	if got := s.flows()[0].Version; got != version {
		s.Fatalf("after %s, version %d runs instead of %d", what, got, version)
	}
	var times []float64
	var all, one float64
	last := map[string]float64{}
	for _, r := range s.rows[from:] {
		if before, seen := last[r.Account]; seen {
			one = max(one, r.Handled-before)
		}
		times, last[r.Account] = append(times, r.Handled), r.Handled
	}
	slices.Sort(times)
	for i := 1; i < len(times); i++ {
		all = max(all, times[i]-times[i-1])
	}
	s.Logf("%-45s pause %5.2f s, of one account %5.2f s", what, all, one)
}

// conclude compares the output with the balances that it computes from the orders: each order has one row, with the sum of its account so far.
func (s *orders) conclude() {
	s.Helper()
	s.stop()
	sent := int(s.sent.Load())
	s.until("all orders are in the output", func() bool {
		s.follow()
		return len(s.rows) >= sent
	})
	s.run("nomad job stop -detach " + s.job) // after which no row can be added
	s.settle(0)
	s.rows, s.offset = nil, 0
	if s.follow(); len(s.rows) != sent {
		s.Errorf("%d orders have %d rows", sent, len(s.rows))
	}
	slices.SortFunc(s.rows, func(a, b row) int { return a.ID - b.ID })
	balances := map[string]int{}
	for id, got := range s.rows {
		account, amount := order(id)
		if balances[account] += amount; got.ID != id || got.Account != account || got.Balance != balances[account] {
			s.Fatalf("after order %d, %s has %d, but the row is %+v", id, account, balances[account], got)
		}
	}
	s.Logf("%d balances were compared", sent)
}
