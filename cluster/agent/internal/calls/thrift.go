package calls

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

// ServeThrift answers the calls of Storm's Thrift clients at an address until ctx ends. It returns at once if the address is empty.
func (ro *Router) ServeThrift(ctx context.Context, address string) error {
	if address == "" {
		return nil
	}
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return fmt.Errorf("drpc-thrift: %w", err)
	}
	ro.member.Log.Info("Storm's Thrift clients can call functions; they need no token", slog.String("address", listener.Addr().String()))
	distributedrpc.Serve(ctx, listener, ro.executeFunction, ro.member.Log)
	return nil
}

// executeFunction implements distributedrpc.Execute.
func (ro *Router) executeFunction(ctx context.Context, function, arguments string) (string, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, functions.Path+url.PathEscape(function), nil)
	if err != nil {
		return "", err
	}
	r.Header.Set("Content-Type", functions.TextType)
	response, err := ro.answerOf(r, function, []byte(arguments))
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
