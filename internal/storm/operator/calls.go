package operator

import (
	"context"
	"errors"
	"maps"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/acker"
	"github.com/gstorm/gstorm/internal/service/functions"
	"github.com/gstorm/gstorm/multilang"
)

// Call implements gstorm.CallSink.
func (o *operator) Call() (gstorm.Call, error) {
	switch {
	case !o.about || !acker.IsCall(o.at):
		return 0, gstorm.ErrNoCall
	case o.at == acker.SeveralCalls:
		return 0, gstorm.ErrSeveralCalls
	}
	return gstorm.Call(o.at), nil
}

// Answer implements gstorm.CallSink. The rows stay here until the call has ended.
func (o *operator) Answer(t *gstorm.Tuple) error {
	call, err := o.Call()
	if err != nil {
		return err
	}
	values, err := t.Decode()
	if err != nil {
		return err
	}
	row := functions.Row{Fields: t.Source.Fields}
	for i := range values {
		text, err := multilang.AppendValues(nil, values[i:i+1])
		if err != nil {
			return err
		}
		row.Values = append(row.Values, text[1:len(text)-1])
	}
	o.answers[call] = append(o.answers[call], row)
	return nil
}

// endCall handles a tuple of CallStream.
func (o *operator) endCall(ctx context.Context, t *gstorm.Tuple) error {
	call, err := t.Int("call")
	stage, stageErr := t.Int("stage")
	oldest, oldestErr := t.Int("oldest")
	if err := errors.Join(err, stageErr, oldestErr); err != nil {
		return err
	}
	over := func(c gstorm.Call) bool { return acker.CallTask(int64(c)) == t.Source.Task && int64(c) < oldest }
	maps.DeleteFunc(o.answers, func(c gstorm.Call, _ []functions.Row) bool { return over(c) })
	bolt, gathers := o.Bolt.(gstorm.CallBolt)
	if gathers {
		bolt.DropCalls(over)
	}
	if int(stage) != o.spec.Stages[t.Source.Component] {
		return nil
	}
	if !gathers {
		return o.answer(ctx, gstorm.Call(call), t)
	}
	o.at, o.about = call, true
	defer func() { o.about = false }()
	return bolt.EndCall(ctx, gstorm.Call(call), o.own)
}

// answer sends the answer to a call to the DRPC server that it came from.
func (o *operator) answer(ctx context.Context, call gstorm.Call, t *gstorm.Tuple) error {
	address, err := t.String("server")
	request, requestErr := t.String("request")
	first, firstErr := t.Bool("first")
	if err := errors.Join(err, requestErr, firstErr); err != nil {
		return err
	}
	rows := o.answers[call]
	if first { // as with Storm's ReturnResults
		if len(rows) == 0 || len(rows[0].Values) == 0 {
			return errors.New("the call has no result")
		}
		rows = rows[:1]
		rows[0].Values = rows[0].Values[:1]
	}
	if o.servers[address] == nil {
		o.servers[address] = &server{address: address}
	}
	if err := o.servers[address].result(ctx, request, string(functions.StormText(rows))); err != nil {
		return err
	}
	delete(o.answers, call)
	return nil
}
