package line

import (
	"errors"
	"fmt"
	"strings"
)

// errOpen is the error for a row that ends within quotes, so it goes on in the next line.
var errOpen = errors.New("a quote is opened, but never closed; quotes within a cell are doubled, and the cell is in quotes")

// cells divides the text of a row at a separator. Spaces around a cell are dropped, unless they are in quotes.
type cells struct {
	separator string
	quotes    bool
	formulas  bool // apostrophes before formulas stay
	found     []string
	next      int // where the next cell begins in the text
}

// divide appends the cells of a row to found, from next on. After errOpen it can be called again with a longer text.
func (c *cells) divide(text string) error {
	for {
		begin := c.next + leadingSpaces(text[c.next:])
		if c.quotes && begin < len(text) && text[begin] == '"' {
			cell, size, closed := unquote(text[begin:])
			if !closed {
				return errOpen
			}
			c.add(cell)
			begin += size
			begin += leadingSpaces(text[begin:])
			if begin == len(text) {
				return nil
			}
			if !strings.HasPrefix(text[begin:], c.separator) {
				return fmt.Errorf("text follows the closing quote of cell %d; quotes within a cell are doubled", len(c.found))
			}
			c.next = begin + len(c.separator)
			continue
		}
		size := strings.Index(text[begin:], c.separator)
		if size < 0 {
			c.add(strings.TrimRight(text[begin:], " "))
			return nil
		}
		end := begin + size
		for end > begin && text[end-1] == ' ' {
			end--
		}
		c.add(text[begin:end])
		c.next = begin + size + len(c.separator)
	}
}

func (c *cells) add(cell string) {
	if cell != "" && cell[0] == '\'' && !c.formulas {
		cell = unguarded(cell)
	}
	c.found = append(c.found, cell)
}

func leadingSpaces(text string) int {
	n := 0
	for n < len(text) && text[n] == ' ' {
		n++
	}
	return n
}

// unquote returns the text in the quotes that a text begins with, and its size with the quotes. closed is false if the text ends
// before the closing quote.
func unquote(text string) (inside string, size int, closed bool) {
	doubled := false
	for at := 1; ; {
		end := strings.IndexByte(text[at:], '"')
		if end < 0 {
			return "", 0, false
		}
		at += end + 1
		if at < len(text) && text[at] == '"' {
			doubled = true
			at++
			continue
		}
		if inside = text[1 : at-1]; doubled {
			inside = strings.ReplaceAll(inside, `""`, `"`)
		}
		return inside, at, true
	}
}
