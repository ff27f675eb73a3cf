package connectortest

import (
	"bytes"
	"io"
	"net"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"testing"
	"time"
)

// startLimit limits how long a server may take to start. RabbitMQ needs minutes on a busy machine.
const startLimit = 10 * time.Minute

// Server is a program that a test has started, such as a database. It ends with the test.
type Server struct {
	Address string // where it listens, on the loopback interface
	Folder  string // for its files
	Restart func() // kills it with SIGKILL and starts it again
}

// Start starts a server that will listen at an address. args returns its arguments and environment. If the program is not installed, the
// test is skipped, but in CI it fails. programs are names, paths or patterns of paths; the last match is taken. as is the user for a
// program that refuses to run as root.
func Start(t *testing.T, address, as string, programs []string, args func(s Server, port string) (arguments, environment []string)) Server {
	t.Helper()
	program := find(programs)
	if program == "" {
		if os.Getenv("CI") != "" {
			t.Fatalf("there is no %s; scripts/setup installs it", programs[0])
		}
		t.Skipf("there is no %s", programs[0])
	}
	folder, err := os.MkdirTemp("", "gstorm-server") // the test's own folder can't be read by other users
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(folder) }) // the system's folder for such files is cleaned anyway
	s := Server{Address: address, Folder: folder}
	_, port, err := net.SplitHostPort(address)
	if err != nil {
		t.Fatal(err)
	}
	arguments, environment := args(s, port)
	begin := func() (kill func()) {
		return Run(t, as, folder, func(c *exec.Cmd) {
			c.Path, c.Args, c.Env = program, append([]string{program}, arguments...), append(os.Environ(), environment...)
		}, func() bool { return Listens(address) })
	}
	kill := begin()
	s.Restart = func() {
		kill()
		kill = begin()
	}
	return s
}

func find(programs []string) string {
	for _, name := range programs {
		if path, err := exec.LookPath(name); err == nil {
			return path
		}
		if matches, err := filepath.Glob(name); err == nil && len(matches) > 0 {
			return matches[len(matches)-1]
		}
	}
	return ""
}

// Run runs a command until the test ends, or kill is called. It returns when ready does; nil: when the command has ended.
func Run(t *testing.T, as, folder string, prepare func(c *exec.Cmd), ready func() bool) (kill func()) {
	t.Helper()
	var output buffer
	c := &exec.Cmd{Dir: folder, Stdout: &output, Stderr: &output, SysProcAttr: &syscall.SysProcAttr{Setpgid: true}}
	prepare(c)
	if os.Getuid() == 0 && as != "" {
		u, err := user.Lookup(as)
		if err != nil {
			t.Fatal(err)
		}
		uid, _ := strconv.Atoi(u.Uid) // they are numbers on Unix
		gid, _ := strconv.Atoi(u.Gid)
		c.SysProcAttr.Credential = &syscall.Credential{Uid: uint32(uid), Gid: uint32(gid)}
		if err := os.Chown(folder, uid, gid); err != nil {
			t.Fatal(err)
		}
	}
	if err := c.Start(); err != nil {
		t.Fatal(err)
	}
	ended := make(chan error, 1)
	go func() { ended <- c.Wait() }()
	if ready == nil {
		if err := <-ended; err != nil {
			t.Fatalf("%s: %v\n%s", c.Path, err, output.String())
		}
		return nil
	}
	kill = sync.OnceFunc(func() {
		_ = syscall.Kill(-c.Process.Pid, syscall.SIGKILL) // it may have ended
		<-ended
	})
	t.Cleanup(kill)
	limit := time.After(startLimit)
	again := time.NewTicker(20 * time.Millisecond) // the servers have no common way to say that they are ready
	defer again.Stop()
	for !ready() {
		select {
		case err := <-ended:
			ended <- err // for kill
			t.Fatalf("%s has ended: %v\n%s", c.Path, err, output.String())
		case <-limit:
			t.Fatalf("%s is not ready after %v\n%s", c.Path, startLimit, output.String())
		case <-again.C:
		}
	}
	return kill
}

// Listens reports whether a server accepts connections at an address.
func Listens(address string) bool {
	conn, err := net.DialTimeout("tcp", address, time.Second)
	if err != nil {
		return false
	}
	return conn.Close() == nil
}

// buffer is a bytes.Buffer for several goroutines.
type buffer struct {
	mu   sync.Mutex
	text bytes.Buffer
}

func (b *buffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(p)
}

func (b *buffer) String() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.String()
}

// Proxy passes connections on to a server, and can cut them.
type Proxy struct {
	Address string
	target  string

	mu     sync.Mutex // guards all below
	cut    bool
	frozen bool
	conns  map[net.Conn]bool // false: it is silent
	left   int               // how many pieces may still pass; less than 0: all
	then   func()
}

// NewProxy returns a proxy for the server at an address. It ends with the test.
func NewProxy(t *testing.T, target string) *Proxy {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	p := &Proxy{Address: l.Addr().String(), target: target, conns: map[net.Conn]bool{}, left: -1}
	var running sync.WaitGroup
	running.Go(func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			running.Go(func() { p.pass(conn) })
		}
	})
	t.Cleanup(func() {
		_ = l.Close()
		p.Cut()
		running.Wait()
	})
	return p
}

func (p *Proxy) pass(conn net.Conn) {
	defer func() { _ = conn.Close() }()
	server, err := net.Dial("tcp", p.target)
	if err != nil {
		return
	}
	defer func() { _ = server.Close() }()
	if !p.add(conn, server) {
		return
	}
	defer p.remove(conn, server)
	var answering sync.WaitGroup
	answering.Go(func() {
		if p.copy(conn, server); !p.isSilent(conn) { // the client of a frozen server does not learn of its end
			_ = conn.Close()
		}
	})
	p.copy(server, conn)
	_, _ = conn.Close(), server.Close()
	answering.Wait()
}

func (p *Proxy) copy(to io.Writer, from net.Conn) {
	piece := make([]byte, 64<<10)
	for {
		n, err := from.Read(piece)
		if p.isSilent(from) {
			if err != nil {
				return
			}
			continue
		}
		if n > 0 && !p.pieces() {
			return
		}
		if _, failed := to.Write(piece[:n]); failed != nil || err != nil {
			return
		}
	}
}

// pieces reports whether one more piece may pass. The first one that may not cuts the connections.
func (p *Proxy) pieces() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.left != 0 {
		p.left = max(p.left-1, -1)
		return true
	}
	if p.then != nil {
		p.then() // with the lock, because the caller of CutAfter may call mend from then on
		p.then = nil
		p.end()
	}
	return false
}

func (p *Proxy) add(conns ...net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range conns {
		p.conns[c] = !p.frozen
	}
	return !p.cut
}

func (p *Proxy) remove(conns ...net.Conn) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, c := range conns {
		delete(p.conns, c)
	}
}

// Cut ends all connections, and new ones at once, until mend is called.
func (p *Proxy) Cut() (mend func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.end()
	return p.mend
}

// Freeze drops all data without closing a connection. After thaw, only new connections work, as after a failover that sends no reset.
func (p *Proxy) Freeze() (thaw func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.frozen = true
	for c := range p.conns {
		p.conns[c] = false
	}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.frozen = false
	}
}

func (p *Proxy) isSilent(c net.Conn) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.conns[c]
}

// end ends all connections. The caller holds the lock.
func (p *Proxy) end() {
	p.cut = true
	for c := range p.conns {
		_ = c.Close()
	}
}

func (p *Proxy) mend() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cut, p.left, p.then = false, -1, nil
}

// CutAfter does as Cut when some pieces of data have passed, in any direction, and another one comes, which is lost. Just before, it calls then,
// which must not call methods of the Proxy.
func (p *Proxy) CutAfter(pieces int, then func()) (mend func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.left, p.then = pieces, then
	return p.mend
}
