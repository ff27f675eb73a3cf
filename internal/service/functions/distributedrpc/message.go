package distributedrpc

import (
	"context"
	"errors"
	"fmt"
	"net/http"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gstorm/gstorm/internal/service/functions"
)

// Storm's IDL, of which the functions of this file are a part (storm-client/src/storm.thrift):
//
//	enum DRPCExceptionType { INTERNAL_ERROR, SERVER_SHUTDOWN, SERVER_TIMEOUT, FAILED_REQUEST }
//
//	exception DRPCExecutionException {
//	  1: required string msg;
//	  2: optional DRPCExceptionType type;
//	}
//
//	service DistributedRPC {
//	  string execute(1: string functionName, 2: string funcArgs) throws (1: DRPCExecutionException e, 2: AuthorizationException aze);
//	}
const (
	method = "execute"

	internalError  = 0
	serverShutdown = 1
	serverTimeout  = 2
	failedRequest  = 3
)

// request is a call of a method. Without the method execute, it has no function.
type request struct {
	method              string
	sequence            int32
	function, arguments string
}

// readRequest reads the next message.
func readRequest(ctx context.Context, in thrift.TProtocol) (r request, err error) {
	var kind thrift.TMessageType
	if r.method, kind, r.sequence, err = in.ReadMessageBegin(ctx); err != nil {
		return r, err
	}
	if kind != thrift.CALL {
		return r, fmt.Errorf("the message %q is no call, its type is %d", r.method, kind)
	}
	for {
		_, kind, id, err := in.ReadFieldBegin(ctx)
		switch {
		case err != nil || kind == thrift.STOP:
			return r, err
		case r.method == method && kind == thrift.STRING && id == 1:
			r.function, err = in.ReadString(ctx)
		case r.method == method && kind == thrift.STRING && id == 2:
			r.arguments, err = in.ReadString(ctx)
		default:
			err = in.Skip(ctx, kind)
		}
		if err != nil {
			return r, err
		}
	}
}

// writeMessage answers a request.
func writeMessage(ctx context.Context, out thrift.TProtocol, kind thrift.TMessageType, r request, body interface {
	Write(ctx context.Context, out thrift.TProtocol) error
},
) error {
	return errors.Join(out.WriteMessageBegin(ctx, r.method, kind, r.sequence), body.Write(ctx, out), out.Flush(ctx))
}

// result is what the method execute returns or throws.
type result struct {
	answer string
	err    error
}

// Write writes the result as Thrift's struct of it.
func (r *result) Write(ctx context.Context, out thrift.TProtocol) error {
	if r.err == nil {
		return errors.Join(out.WriteFieldBegin(ctx, "success", thrift.STRING, 0), out.WriteString(ctx, r.answer), out.WriteFieldStop(ctx))
	}
	return errors.Join(
		out.WriteFieldBegin(ctx, "e", thrift.STRUCT, 1),
		out.WriteFieldBegin(ctx, "msg", thrift.STRING, 1), out.WriteString(ctx, r.err.Error()),
		out.WriteFieldBegin(ctx, "type", thrift.I32, 2), out.WriteI32(ctx, exceptionType(r.err)),
		out.WriteFieldStop(ctx), out.WriteFieldStop(ctx),
	)
}

// exceptionType returns Storm's DRPCExceptionType for an error.
func exceptionType(err error) int32 {
	e, ok := errors.AsType[*functions.Error](err)
	switch {
	case !ok:
		return internalError
	case e.Status == http.StatusServiceUnavailable:
		return serverShutdown
	case e.Status == http.StatusGatewayTimeout:
		return serverTimeout
	}
	return failedRequest
}
