package rowdiff

import (
	"encoding/json"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/internal/model/typed"
	"github.com/gstorm/gstorm/internal/sql/value"
)

// FormOf returns the form of a field with some declared types, or else by one of its values. A table may have a number that is no float
// under another spelling, but never with other digits.
func FormOf(types gstorm.Types, field string, sample any) Form {
	switch typed.Of(types, field).Kind {
	case value.Integer, value.Exact:
		return Exact
	case value.Double:
		return Float
	}
	switch sample.(type) {
	case int, int64, float64, json.Number:
		return Float
	}
	return Text
}
