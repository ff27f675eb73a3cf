package agent

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/url"

	"github.com/gstorm/gstorm/internal/service/functions"
	"github.com/gstorm/gstorm/internal/service/functions/distributedrpc"
)

// serveThrift answers the calls of Storm's Thrift clients until ctx ends, if the agent has an address for them.
func (a *Agent) serveThrift(ctx context.Context) error {
	if a.options.Thrift == "" {
		return nil
	}
	listener, err := net.Listen("tcp", a.options.Thrift)
	if err != nil {
		return fmt.Errorf("drpc-thrift: %w", err)
	}
	a.log.Info("Storm's Thrift clients can call functions; they need no token", slog.String("address", listener.Addr().String()))
	distributedrpc.Serve(ctx, listener, a.executeFunction, a.log)
	return nil
}

// executeFunction implements distributedrpc.Execute.
func (a *Agent) executeFunction(ctx context.Context, function, arguments string) (string, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, functions.Path+url.PathEscape(function), nil)
	if err != nil {
		return "", err
	}
	r.Header.Set("Content-Type", functions.TextType)
	response, err := a.answerOf(r, function, []byte(arguments))
	if err != nil {
		return "", err
	}
	text, err := io.ReadAll(response.Body)
	if err := errors.Join(err, response.Body.Close()); err != nil {
		return "", functions.Errorf(http.StatusInternalServerError, "the worker has ended before it had answered: %v", err)
	}
	if response.StatusCode == http.StatusOK {
		return string(text), nil
	}
	e := &functions.Error{Status: response.StatusCode}
	if err := json.Unmarshal(text, e); err != nil {
		e.Message = string(text)
	}
	return "", e
}
