package redelivery

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/host/internal/tree"
	"github.com/gstorm/gstorm/internal/model/plan"
	"github.com/gstorm/gstorm/internal/service/deadletters"
	"github.com/gstorm/gstorm/internal/sql/callrow"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// A dead letter is mostly replayed after an edit of its topology. This file adapts the letter of a bolt's input to the edit, or refuses it.

const formerVersion = "replay it with the former version of the job, or drop it after a rebuild if the sink has a key"

// inputOf returns the input of a component by which a letter's tuple has come; nil: there is none.
func inputOf(c *plan.Component, l *deadletters.Letter) *gstorm.Input {
	for i := range c.Inputs {
		if in := &c.Inputs[i]; deadletters.InputStream(in.From, in.StreamID()) == l.Stream {
			return in
		}
	}
	return nil
}

// Follow gives a letter to the first of the bolts that were put between its sender and its bolt, if these feed nothing else.
func Follow(p *plan.Plan, l *deadletters.Letter) {
	c := p.Component(l.Component)
	for c != nil && inputOf(c, l) == nil {
		if len(c.Inputs) != 1 {
			return
		}
		in := c.Inputs[0]
		if c = p.Component(in.From); c.FeedsBack() || len(c.Consumers[in.StreamID()]) != 1 {
			return
		}
	}
	if c != nil {
		l.Component = c.ID
	}
}

// fit changes the copy of a letter for its replay, or returns why there can be none. doubt is what the user has to confirm; "": nothing.
func fit(p *plan.Plan, l *deadletters.Letter) (doubt string, err error) {
	if why := deadletters.NotReplayable(l.Stream); why != "" {
		return "", errors.New(why)
	}
	c := p.Component(l.Component)
	if c == nil {
		return "", fmt.Errorf("there is no component %q any more: %s", l.Component, formerVersion)
	}
	if _, isResult := c.Outputs[l.Stream]; isResult || c.Kind == gstorm.SpoutKind || l.Stream == gstorm.TimerStream {
		return "", nil
	}
	in := inputOf(c, l)
	isSink := c.Config[gstorm.Writes] == true
	switch {
	case in != nil:
	case len(c.Inputs) == 1 && (isSink || hasRenamedSender(p, c, l)):
		in = &c.Inputs[0]
		l.Stream = deadletters.InputStream(in.From, in.StreamID())
	case isSink && p.Commits(): // its outbox takes tuples of any stream
		return "", nil
	default:
		return "", fmt.Errorf("bolt %q no longer has the stream %s: %s", c.ID, l.Stream, formerVersion)
	}
	signature := SignatureOf(c)
	if signature == nil || c.IsSharedView() {
		signature = SignatureOf(p.Component(in.From)) // a result has the row of its call
	}
	if len(signature) > 0 && len(l.Signature) > 0 {
		if callrow.SkipsCondition(l.Signature, signature) {
			doubt = "the query has another WHERE, which a replay would bypass: replay it once more if the row should count, or else drop it"
		}
		err = fitCall(l, signature)
	} else {
		var nulls []string
		if nulls, err = fitFields(l, p.Component(in.From).Outputs[in.StreamID()].Fields); nulls != nil {
			doubt = fmt.Sprintf("it lacks the fields that were added since (%s): replay it once more if they may be null, or else rebuild", strings.Join(nulls, ", "))
		}
	}
	if err != nil {
		return "", fmt.Errorf("%w: %s", err, formerVersion)
	}
	return doubt, nil
}

// confirm refuses the first replay of a letter about which there is a doubt.
func confirm(l *deadletters.Letter, doubt string) error {
	if doubt == "" || strings.HasSuffix(l.Cause.Reason, doubt) {
		return nil
	}
	return errors.New(doubt)
}

// hasRenamedSender reports whether a letter's sender is gone, and can't have become a step of the letter's own bolt.
func hasRenamedSender(p *plan.Plan, c *plan.Component, l *deadletters.Letter) bool {
	end := strings.LastIndexByte(l.Stream, ':')
	return end >= 0 && p.Component(l.Stream[:end]) == nil && len(c.Fused) == 0 && c.Implementation.Name != "sql"
}

// SignatureOf returns gstorm.CallSignature; nil: the component is no function of SQL.
func SignatureOf(c *plan.Component) []string {
	signature, _, _ := c.Config.Strings(gstorm.CallSignature) // Validate has checked it
	return signature
}

// fitFields matches the values by their names. Fields that were only renamed keep their positions.
func fitFields(l *deadletters.Letter, fields gstorm.Fields) (nulls []string, err error) {
	places, moved := make([]int, len(fields)), len(fields) != len(l.Fields)
	for i, field := range fields {
		if places[i] = slices.Index(l.Fields, field); places[i] < 0 {
			nulls = append(nulls, field)
		} else if places[i] != i {
			moved = true
		}
	}
	if !moved {
		l.Fields = fields
		return nil, nil
	}
	if dropsSome := len(fields)-len(nulls) < len(l.Fields); dropsSome && nulls != nil { // one may have been renamed
		return nil, fmt.Errorf("it has the fields %s, and its stream now has %s", gstorm.Fields(l.Fields), fields)
	}
	l.Fields = fields
	return nulls, changeValues(l, func(values []any) []any {
		matched := make([]any, len(places))
		for i, place := range places {
			if place >= 0 && place < len(values) {
				matched[i] = values[place]
			}
		}
		return matched
	})
}

func fitCall(l *deadletters.Letter, signature []string) error {
	if slices.Equal(l.Signature, signature) {
		return nil
	}
	var row string
	if err := json.Unmarshal(l.Values, &[]any{new(json.RawMessage), &row}); err != nil {
		return err
	}
	row, err := callrow.Convert(row, l.Signature, signature)
	if err != nil {
		return err
	}
	return changeValues(l, func(values []any) []any { return []any{values[0], row} })
}

// changeValues changes both encodings of a letter's values. change must not look into them.
func changeValues(l *deadletters.Letter, change func([]any) []any) error {
	var texts []json.RawMessage
	if err := json.Unmarshal(l.Values, &texts); err != nil {
		return err
	}
	values := make([]any, len(texts))
	for i := range texts {
		values[i] = texts[i]
	}
	var err error
	if l.Values, err = json.Marshal(change(values)); err != nil || l.Packed == nil {
		return err
	}
	if values, err = packed.Values(l.Packed); err == nil {
		l.Packed, err = tree.Pack(change(values))
	}
	return err
}
