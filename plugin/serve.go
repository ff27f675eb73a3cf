package plugin

import (
	"context"
	"fmt"
	"io"
	"os"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/go-plugin"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/gosdk/gotask"
	"github.com/gstorm/gstorm/internal/gosdk/pluginrpc"
	"github.com/gstorm/gstorm/internal/sys/gcfloor"
)

// serve runs one task until gstorm closes the connection. It returns the exit code.
func serve(topologies []*gstorm.Topology) int {
	r := requestFromEnv()
	t, problems := r.topology(topologies)
	if problems != nil {
		fmt.Fprintln(os.Stderr, problems)
		return 2
	}
	c := find(topologies, t, r.component)
	if c == nil {
		fmt.Fprintf(os.Stderr, "gstorm: the program has no component %q; it has to declare the same ones each time it starts\n", r.component)
		return 2
	}
	gcfloor.Set(gcfloor.Component)
	var failed atomic.Bool
	var own sync.Once
	os.Stdout = stdio.handshake
	served := make(chan struct{})
	go func() {
		defer close(served)
		plugin.Serve(&plugin.ServeConfig{
			HandshakeConfig: pluginrpc.Handshake,
			Plugins: plugin.PluginSet{pluginrpc.Name: &pluginrpc.Component{Serve: func(ctx context.Context, s io.ReadWriter) error {
				own.Do(func() { os.Stdout, os.Stderr = stdio.prints, stdio.errors }) // go-plugin has replaced them by pipes
				err := gotask.Run(ctx, s, c)
				if err != nil {
					failed.Store(true)
				}
				return err
			}}},
			GRPCServer: pluginrpc.NewServer,
			Logger:     hclog.NewNullLogger(),
		})
	}()
	over := make(chan struct{})
	go func() {
		defer close(over)
		_, _ = io.Copy(io.Discard, stdio.life) // ends with the pipe or an error
	}()
	select {
	case <-served: // serving has failed
		failed.Store(true)
	case <-over:
	}
	if failed.Load() {
		return 1
	}
	return 0
}
