package redelivery

import (
	"reflect"
	"testing"

	"github.com/gstorm/gstorm/internal/sql/callrow"
	"github.com/gstorm/gstorm/internal/sql/value"
)

func TestACallWithoutArgumentsKeepsAnyRow(t *testing.T) {
	row := string(callrow.Append(nil, value.Row{int64(44), "\"é\x00\n\\"}))
	call := WithoutArguments(nil, row)
	if values, err := call.Decode(); err != nil || !reflect.DeepEqual([]any(values), []any{nil, row}) {
		t.Errorf("%q comes back as %q, %v", row, values, err)
	}
}
