package goplugin

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-plugin"
	"github.com/hashicorp/go-plugin/runner"

	"github.com/gstorm/gstorm/host/child"
	"github.com/gstorm/gstorm/internal/gosdk/pluginrpc"
)

// link starts a program and connects to it. Package host/child starts and watches the process, as for all languages.
// go-plugin has the handshake, the socket and the connection.
func link(_ context.Context, b *child.Birth) (child.Conn, error) {
	sockets, private, err := socketDir(b.Dir())
	if err != nil {
		return nil, err
	}
	p := &process{birth: b, private: private}
	client := plugin.NewClient(&plugin.ClientConfig{
		HandshakeConfig:  pluginrpc.Handshake,
		Plugins:          plugin.PluginSet{pluginrpc.Name: &pluginrpc.Component{}},
		AllowedProtocols: []plugin.Protocol{plugin.ProtocolGRPC},
		RunnerFunc: func(_ hclog.Logger, cmd *exec.Cmd, _ string) (runner.Runner, error) {
			p.env = cmd.Env
			return p, nil
		},
		SkipHostEnv:      true,
		StartTimeout:     time.Hour, // host/child ends the process in time
		UnixSocketConfig: &plugin.UnixSocketConfig{TempDir: sockets},
		GRPCDialOptions:  pluginrpc.DialOptions(),
		Logger:           hclog.NewNullLogger(),
	})
	stream, cancel, err := dial(client)
	if err != nil {
		p.end()
		client.Kill()
		p.clean()
		return nil, p.explained(err)
	}
	return &conn{Conn: stream, cancel: cancel, client: client, process: p}, nil
}

// dial opens the stream to the task.
func dial(client *plugin.Client) (pluginrpc.Conn, context.CancelFunc, error) {
	protocol, err := client.Client()
	if err != nil {
		return nil, nil, err
	}
	if err := protocol.Ping(); err != nil {
		return nil, nil, fmt.Errorf("its health check failed: %w", err)
	}
	raw, err := protocol.Dispense(pluginrpc.Name)
	if err != nil {
		return nil, nil, err
	}
	ctx, cancel := context.WithCancel(context.Background()) // Close ends it
	stream, err := raw.(pluginrpc.Dialer).Dial(ctx)
	if err != nil {
		cancel()
		return nil, nil, err
	}
	return stream, cancel, nil
}

// longestDir is the maximum length of the directory's path, because some systems limit the path of a socket to 104
// bytes.
const longestDir = 50

// shortDir is the parent of directories for sockets if the usual path is too long. Tests change it.
var shortDir = "/tmp"

// socketDir returns a directory for sockets: dir, or a new one if its path is too long. private is the new one, which
// the caller must remove; "": there is none.
func socketDir(dir string) (path, private string, err error) {
	if len(dir) <= longestDir {
		return dir, "", nil
	}
	private, err = os.MkdirTemp(shortDir, "gstorm-")
	if err != nil {
		return "", "", fmt.Errorf("make a directory for sockets: %w", err)
	}
	return private, private, nil
}

// conn is the connection to one task.
type conn struct {
	pluginrpc.Conn
	cancel  context.CancelFunc
	client  *plugin.Client
	process *process
}

// Close implements child.Conn. The process has ended by then.
func (c *conn) Close() error {
	c.cancel()
	c.client.Kill()
	c.process.clean()
	return nil
}

// process represents a child for go-plugin. It implements runner.Runner.
type process struct {
	birth   *child.Birth
	env     []string
	private string // see socketDir
}

// Start implements runner.Runner.
func (p *process) Start(context.Context) error {
	env := map[string]string{}
	for _, entry := range p.env {
		name, value, _ := strings.Cut(entry, "=")
		env[name] = value
	}
	return p.birth.Start(env)
}

// Stdout implements runner.Runner. go-plugin only gets the line of its handshake.
func (p *process) Stdout() io.ReadCloser {
	return &handshakeLine{lines: bufio.NewReader(p.birth.Stdout()), print: p.birth.Print}
}

// Stderr implements runner.Runner. It is empty, because host/child reads the process's stderr.
func (p *process) Stderr() io.ReadCloser { return io.NopCloser(strings.NewReader("")) }

// Name implements runner.Runner.
func (p *process) Name() string { return p.birth.Command()[0] }

// ID implements runner.Runner.
func (p *process) ID() string { return strconv.Itoa(p.birth.PID()) }

// Diagnose implements runner.Runner. It is empty, because the death report has more details.
func (p *process) Diagnose(context.Context) string { return "" }

// Wait implements runner.Runner.
func (p *process) Wait(context.Context) error {
	<-p.birth.Done()
	return nil
}

// Kill implements runner.Runner.
func (p *process) Kill(context.Context) error {
	p.end()
	return nil
}

// PluginToHost implements runner.Runner. Both processes see the same files.
func (p *process) PluginToHost(network, address string) (string, string, error) {
	return network, address, nil
}

// HostToPlugin implements runner.Runner.
func (p *process) HostToPlugin(network, address string) (string, string, error) {
	return network, address, nil
}

func (p *process) end() { p.birth.Kill("") } // link's error says why

// clean removes the directory for sockets if it is private.
func (p *process) clean() {
	if p.private != "" {
		_ = os.RemoveAll(p.private) // what can't be removed is left to whoever clears /tmp
	}
}

// explained translates an error of go-plugin for users.
func (p *process) explained(err error) error {
	var death *child.Death
	switch text := err.Error(); {
	case errors.As(err, &death):
		return death
	case strings.Contains(text, "incompatible API version"):
		return errors.New("the program was built with a version of gstorm that this one can't speak with: rebuild it")
	case strings.Contains(text, "Unrecognized remote plugin message"), strings.Contains(text, "exited before we could connect"):
		return errors.New("it has made no connection: its main has to call plugin.Main")
	default:
		return fmt.Errorf("connect to it: %w", err)
	}
}

// handshakePattern matches the beginning of go-plugin's handshake line.
var handshakePattern = regexp.MustCompile(`^\d+\|\d+\|(unix|tcp)\|`)

// handshakeLine finds the handshake in a process's stdout. Other lines were printed by code that ran before the
// library could redirect stdout; they are shown like other output.
type handshakeLine struct {
	lines *bufio.Reader
	print func(line string)
	found bool
	rest  string
}

// Read implements io.Reader.
func (h *handshakeLine) Read(b []byte) (int, error) {
	for h.rest == "" {
		line, err := h.lines.ReadString('\n')
		switch {
		case line != "" && !h.found && handshakePattern.MatchString(line):
			h.found, h.rest = true, line
		case line != "":
			h.print(strings.TrimRight(line, "\r\n"))
		}
		if err != nil && h.rest == "" {
			return 0, io.EOF
		}
	}
	n := copy(b, h.rest)
	h.rest = h.rest[n:]
	return n, nil
}

// Close implements io.Closer. It does nothing, because stdout ends with the process.
func (h *handshakeLine) Close() error { return nil }
