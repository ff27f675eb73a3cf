package basic

import (
	"fmt"
	"slices"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/catalog"
)

// passed returns the output fields of a bolt that emits what it gets. All inputs must have the same fields. known is
// false if no input is known.
func passed(inputs []gstorm.Fields) (fields gstorm.Fields, known bool, err error) {
	for _, input := range inputs {
		switch {
		case input == nil:
		case !known:
			fields, known = input, true
		case !slices.Equal(fields, input):
			return nil, false, fmt.Errorf("its inputs have different fields (%s; %s), but must have the same ones: put the built-in map before it to rename them", fields, input)
		}
	}
	if fields == nil {
		fields = gstorm.Fields{}
	}
	return fields, known, nil
}

// passing returns the outline of a bolt that emits what it gets on the given streams.
func passing(inputs []gstorm.Fields, streams ...string) (gstorm.Outline, error) {
	fields, _, err := passed(inputs)
	outputs := map[string]gstorm.Stream{}
	for _, stream := range streams {
		outputs[stream] = gstorm.Stream{Fields: fields}
	}
	return gstorm.Outline{Outputs: outputs, Types: catalog.KeepsTypes(fields, streams...)}, err
}
