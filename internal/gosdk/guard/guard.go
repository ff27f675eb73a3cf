// Package guard turns panics in a component's Go code into errors.
package guard

import (
	"errors"
	"fmt"
	"runtime"
	"strings"
)

// Panic is a panic in a component's code.
type Panic struct {
	Value any
	Stack []runtime.Frame // only the frames of the component, innermost first
}

// Error returns the value of the panic and the component's part of the stack. It has no memory addresses, so that the same panic
// always has the same text.
func (e *Panic) Error() string {
	var b strings.Builder
	fmt.Fprintf(&b, "panic: %v", e.Value)
	for _, f := range e.Stack {
		fmt.Fprintf(&b, "\n\t%s\n\t\t%s:%d", f.Function, f.File, f.Line)
	}
	return b.String()
}

// expected is the value of a panic that is no bug, such as the failure of a disk. Its stack would only hide the cause.
type expected interface{ IsNoBug() }

// Call calls a component's code. It turns a panic into a *Panic, which has its position.
func Call(call func() error) (err error) {
	defer func() {
		switch r := recover().(type) {
		case nil:
		case expected:
			err = &Panic{Value: r}
		default:
			err = &Panic{Value: r, Stack: componentStack()}
		}
	}()
	return call()
}

// Position returns where the panic or the call that caused an error is in the code. The line is 0 if the error has no position.
func Position(err error) (file string, line int) {
	var placed *Placed
	if errors.As(err, &placed) {
		return placed.file, placed.line
	}
	var p *Panic
	if errors.As(err, &p) && len(p.Stack) > 0 {
		return p.Stack[0].File, p.Stack[0].Line
	}
	return "", 0
}

const thisCall = "github.com/gstorm/gstorm/internal/gosdk/guard.Call"

// componentStack returns the frames of the stack between the panic and Call, without those of the package that called Call.
func componentStack() []runtime.Frame {
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(3, callers)])
	var stack []runtime.Frame
	for {
		f, more := frames.Next()
		if f.Function == thisCall {
			break
		}
		if !strings.HasPrefix(f.Function, "runtime.") {
			stack = append(stack, f)
		}
		if !more {
			break
		}
	}
	if len(stack) == 0 {
		return nil
	}
	caller := packageOf(stack[len(stack)-1].Function)
	for n := len(stack); n > 0 && packageOf(stack[n-1].Function) == caller; n-- {
		stack = stack[:n-1]
	}
	return stack
}

// packageOf returns the import path of a function's package.
func packageOf(function string) string {
	slash := strings.LastIndexByte(function, '/') + 1
	name, _, _ := strings.Cut(function[slash:], ".")
	return function[:slash] + name
}
