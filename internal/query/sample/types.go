package sample

import (
	"regexp"
	"slices"
	"time"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/sql/value"
)

var timestampType = value.TimestampKind.String()

// timestamp matches the beginning of a time in ISO 8601.
var timestamp = regexp.MustCompile(`^\d{4}-\d\d-\d\d[T ]\d\d:\d\d`)

// BeginsAsTime reports whether a value is a string that begins with a date and a time of day in ISO 8601.
func BeginsAsTime(v any) bool {
	text, _ := v.(string)
	return timestamp.MatchString(text)
}

// Describe sets Samples, First and Types by the first values of each field.
func (f *File) Describe(values map[string][]any) {
	f.Samples, f.First, f.Types = map[string]any{}, map[string]any{}, map[string]string{}
	for field, all := range values {
		var texts []string // "" for a value that is no string
		for _, v := range all {
			if f.First[field] == nil {
				f.First[field] = v
			}
			if f.Samples[field] == nil || f.Samples[field] == "" && v != nil {
				f.Samples[field] = v
			}
			if text, isText := v.(string); text != "" || v != nil && !isText {
				texts = append(texts, text)
			}
		}
		switch {
		case slices.ContainsFunc(all, isBinary):
			f.Types[field] = value.Type{Binary: true}.String()
		case hasTimes(texts):
			f.Types[field] = timestampType
		case slices.Contains(all, any("")) && len(texts) > 0 && !slices.ContainsFunc(texts, func(text string) bool { return !isDate(text) }):
			f.Types[field] = value.DateKind.String() // so that the empty ones are null
		}
	}
}

// hasTimes reports whether the values of a column that are not empty are times: the first one that has a date or a number, and most of all.
func hasTimes(texts []string) bool {
	first := slices.IndexFunc(texts, func(text string) bool {
		_, dated := value.ISOTime(text)
		return dated || BeginsAsTime(text) || text == "" || value.IsNumber(text)
	})
	return first >= 0 && BeginsAsTime(texts[first]) && hasDates(texts)
}

// hasDates reports whether most of some values are dates, with or without a time. A column of times may also count them from 1970.
func hasDates(texts []string) bool {
	dates, others := 0, 0
	for _, text := range texts {
		if _, ok := value.ISOTime(text); ok {
			dates++
		} else if text != "" && !value.IsNumber(text) {
			others++
		}
	}
	return dates > others
}

func isDate(text string) bool {
	_, err := time.Parse(time.DateOnly, text)
	return err == nil
}

// isBinary reports whether a value is bytes that are no text. Older programs write strings to Parquet as bytes too.
func isBinary(v any) bool {
	data, is := v.([]byte)
	return is && (!utf8.Valid(data) || slices.Contains(data, 0))
}

// inferPlain gives a column the type DATE or TIME if all values that are not empty are written as gstorm writes that type.
func (f *File) inferPlain(column string, texts []string) {
	switch {
	case allAre(texts, isDate):
		f.Types[column] = value.DateKind.String()
	case allAre(texts, clock.MatchString):
		f.Types[column] = value.ClockKind.String()
	}
}

var (
	clock   = regexp.MustCompile(`^([01]\d|2[0-3]):[0-5]\d:[0-5]\d$`)
	boolean = regexp.MustCompile(`^(?i:true|false)$`)
)

// allAre reports whether some texts are not empty, and all of those pass a test.
func allAre(texts []string, is func(string) bool) bool {
	return slices.ContainsFunc(texts, is) && !slices.ContainsFunc(texts, func(text string) bool { return text != "" && !is(text) })
}
