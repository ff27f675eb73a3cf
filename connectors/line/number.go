package line

import (
	"encoding/json"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/value/jsontext"
)

// parseNumber returns the number of a cell as JSON has it, with all digits. Without a decimal sign, the number must show which one it
// has.
func parseNumber(cell, decimal string) (any, error) {
	if decimal == "." && jsontext.IsNumber(cell) {
		return json.Number(strings.Clone(cell)), nil
	}
	digits, exponent := cell, ""
	if at := strings.IndexAny(cell, "eE"); at > 0 {
		digits, exponent = cell[:at], cell[at:]
	}
	sign := ""
	if mark, size := utf8.DecodeRuneInString(digits); mark == '+' {
		digits = digits[size:]
	} else if mark == '-' || mark == '\u2212' {
		digits, sign = digits[size:], "-"
	}
	if decimal == "" {
		if decimal = decimalSign(digits); decimal == "" {
			return nil, fmt.Errorf("%.50q can mean two numbers: set the option decimal to point or comma", cell)
		}
	}
	whole, fraction, _ := strings.Cut(digits, decimal)
	whole, ok := ungroup(whole)
	number := sign + whole
	if fraction != "" {
		number += "." + fraction
	}
	number += exponent
	if !ok || !strings.ContainsAny(digits, "0123456789") || !json.Valid([]byte(number)) {
		return nil, fmt.Errorf("%.50q is not a number", cell)
	}
	return json.Number(number), nil
}

// decimalSign returns the decimal sign that a number shows, or "" if it can have another one.
func decimalSign(digits string) string {
	point, comma := strings.LastIndexByte(digits, '.'), strings.LastIndexByte(digits, ',')
	sign, other, at := ".", ",", point
	if comma > point {
		sign, other, at = ",", ".", comma
	}
	switch {
	case at < 0 || min(point, comma) >= 0:
		return sign
	case strings.Count(digits, sign) > 1:
		return other
	case at > 0 && at <= 3 && digits[0] != '0' && len(digits)-at-1 == 3 && isDigits(digits[:at]+digits[at+1:]):
		return ""
	}
	return sign
}

// ungroup removes the signs between thousands and the zeros at the beginning. ok is false if what is left is not the whole part of a
// number.
func ungroup(whole string) (digits string, ok bool) {
	if at := strings.IndexFunc(whole, func(c rune) bool { return c < '0' || c > '9' }); at >= 0 {
		mark, size := utf8.DecodeRuneInString(whole[at:])
		if at > 3 || !unicode.IsSpace(mark) && !strings.ContainsRune(".,'\u2019", mark) {
			return "", false
		}
		groups := strings.Split(whole[at+size:], string(mark))
		for _, group := range groups {
			if len(group) != 3 {
				return "", false
			}
		}
		whole = whole[:at] + strings.Join(groups, "")
	}
	if !isDigits(whole) {
		return "", false
	}
	if whole = strings.TrimLeft(whole, "0"); whole == "" {
		whole = "0"
	}
	return whole, true
}

func isDigits(text string) bool {
	return !strings.ContainsFunc(text, func(c rune) bool { return c < '0' || c > '9' })
}
