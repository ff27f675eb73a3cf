package history

import "github.com/gstorm/gstorm"

// obsoleteField is the only field of the first value of an ObsoleteRow.
const obsoleteField = "__obsolete"

// ObsoleteRow returns the values by which a rebuild tells a view that the row with a stored key is deleted. An ordinary delete could not
// name that key, because an edit may have changed its fields. width is that of the view's input.
func ObsoleteRow(key string, width int) gstorm.Values {
	values := make(gstorm.Values, width)
	values[0] = map[string]any{obsoleteField: key}
	return values
}

// ObsoleteKey returns the key of an ObsoleteRow; is reports whether values are one.
func ObsoleteKey(values gstorm.Values) (key string, is bool) {
	first, _ := values[0].(map[string]any)
	key, is = first[obsoleteField].(string)
	return key, is && len(first) == 1
}
