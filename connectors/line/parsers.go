package line

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"github.com/gstorm/gstorm/internal/value/box"
	"github.com/gstorm/gstorm/internal/value/packed"
)

// Pack implements Packer.
func (r *records) Pack(to *packed.Block, most int) (end, number int64) {
	if r.rest || len(r.keys) == 0 || r.lists > 0 {
		return 0, 0
	}
	if r.column > 0 { // after a record that Next has read in two pieces
		switch {
		case bytes.HasPrefix(r.text, []byte("\n")):
			r.drop(1)
		case bytes.HasPrefix(r.text, []byte("\r\n")):
			r.drop(2)
		default:
			return 0, 0
		}
	}
	size, used := r.pack(to, most, r.text, r.offset)
	if used == 0 {
		return 0, 0
	}
	end = r.offset + int64(size)
	r.pass(to.Len(), used)
	return end, r.number - 1
}

// objectParser is the rowParser for JSON.
type objectParser struct {
	objects *packed.Objects
	longest int
}

func (r *records) newObjectParser() rowParser {
	return &objectParser{objects: packed.NewObjects(r.keys, Deepest), longest: r.longest}
}

func (p *objectParser) parse(to *packed.Block, text []byte) (size, line int) {
	size, line = p.objects.AddLine(to, text, p.longest)
	if size > 0 {
		return size, line
	}
	size, line = alone(text, p.longest)
	if size == 0 || !p.objects.AddUnusual(to, text[:size]) {
		return 0, 0
	}
	return size, line
}

func (*objectParser) accept(int) {}
func (*objectParser) reset()     {}

// plainLines is a Splitter that is also a Packer. It parses nothing ahead, because a line only has to be copied.
type plainLines struct {
	*Splitter
	packer
}

func newPlainLines(s *Splitter) *plainLines {
	return &plainLines{s, packer{own: &textParser{longest: s.longest}}}
}

// Pack implements Packer.
func (p *plainLines) Pack(to *packed.Block, most int) (end, number int64) {
	return p.packLines(p.Splitter, to, most)
}

// textParser is the rowParser for plain lines.
type textParser struct{ longest int }

func (p *textParser) parse(to *packed.Block, text []byte) (size, line int) {
	end := bytes.IndexByte(text, '\n')
	if end < 0 || end > p.longest {
		return 0, 0
	}
	isCleanText := utf8.Valid(text[:end]) && !bytes.HasPrefix(text, []byte(byteOrderMark))
	if !isCleanText {
		return 0, 0
	}
	to.AddString(bytes.TrimSuffix(text[:end], []byte("\r")))
	return end + 1, end + 1
}

func (*textParser) accept(int) {}
func (*textParser) reset()     {}

// Pack implements Packer.
func (t *table) Pack(to *packed.Block, most int) (end, number int64) {
	knowsColumns := t.header != nil && len(t.search.fields) > 0
	holdsLines := len(t.ahead) > 0 || len(t.row) > 0
	if !knowsColumns || holdsLines {
		return 0, 0
	}
	return t.packLines(t.lines, to, most)
}

// packLines is Packer.Pack for the whole lines in the buffer of a Splitter.
func (p *packer) packLines(s *Splitter, to *packed.Block, most int) (end, number int64) {
	if s.read != s.start {
		return 0, 0
	}
	text, _ := s.from.Peek(s.from.Buffered()) // buffered bytes have no errors
	_, used := p.pack(to, most, text, s.read)
	if used == 0 {
		return 0, 0
	}
	_, _ = s.from.Discard(used)
	s.read += int64(used)
	s.start, s.number = s.read, s.number+int64(to.Len())
	return s.read, s.number
}

// cellParser is the rowParser for CSV. Only accept may use the table.
type cellParser struct {
	table   *table
	wanted  []column
	width   int
	first   string // the name of the first column; "": it has none
	longest int
	cells   cells
	values  []any
	numeric []int     // indexes in wanted
	numbers []float64 // for each row, the values of these
	sizes   []int     // of the text of each row
}

func (t *table) newCellParser() rowParser {
	h := t.header
	p := &cellParser{
		table: t, wanted: h.wanted, width: h.width, longest: t.lines.longest, values: make([]any, len(h.wanted)),
		cells: cells{separator: h.separator, quotes: t.search.quotes, formulas: t.search.formulas},
	}
	if h.names != nil {
		p.first = h.names[0]
	}
	for i, c := range h.wanted {
		if c.numeric {
			p.numeric = append(p.numeric, i)
		}
	}
	return p
}

func (p *cellParser) parse(to *packed.Block, text []byte) (size, line int) {
	end := bytes.IndexByte(text, '\n')
	if end <= 0 || end > p.longest || text[0] == byteOrderMark[0] {
		return 0, 0
	}
	row := strings.TrimSuffix(box.View(text[:end]), "\r")
	p.cells.found, p.cells.next = p.cells.found[:0], 0
	if !utf8.ValidString(row) || strings.TrimSpace(row) == "" || p.cells.divide(row) != nil || !p.isData(p.cells.found) {
		return 0, 0
	}
	before := len(p.numbers)
	if !p.convert() || to.Add(p.values) != nil {
		p.numbers = p.numbers[:before]
		return 0, 0
	}
	p.sizes = append(p.sizes, len(row))
	return end + 1, end + 1
}

// isData reports whether a row has the right width, and header.skips is false for it whatever the rows before it are.
func (p *cellParser) isData(row []string) bool {
	if len(row) != p.width || p.first != "" && row[0] == p.first {
		return false
	}
	for _, cell := range row {
		if cell != "" {
			return !isTotalLabel(cell) && !isBare(row)
		}
	}
	return false
}

// convert sets values to what header.values returns for the cells, without copies. It returns false if that is an error.
func (p *cellParser) convert() bool {
	for i := range p.wanted {
		c := &p.wanted[i]
		cell := &p.cells.found[c.at]
		if c.convert == nil {
			if p.values[i] = box.Text(cell); c.numeric {
				n := roughNumber(*cell)
				if n == 0 && hasAmount(*cell) { // header.values notes that for the total
					return false
				}
				p.numbers = append(p.numbers, n)
			}
			continue
		}
		n, isInteger := plainInteger(*cell)
		switch {
		case *cell == "":
			p.values[i] = nil
		case c.numeric && isInteger:
			p.values[i] = box.Number(cell)
		default:
			v, err := c.convert(*cell)
			if err != nil {
				return false
			}
			p.values[i] = v
			if f, ok := floatOf(v); ok {
				n = f
			}
		}
		if c.numeric {
			p.numbers = append(p.numbers, n)
		}
	}
	return true
}

// plainInteger returns the value of up to 15 digits without leading zeros, which no conversion to a number changes. Otherwise it returns 0.
func plainInteger(cell string) (_ float64, ok bool) {
	if cell == "" || len(cell) > 15 || cell[0] == '0' && len(cell) > 1 {
		return 0, false
	}
	n := int64(0)
	for i := range len(cell) {
		if cell[i]-'0' > 9 {
			return 0, false
		}
		n = 10*n + int64(cell[i]-'0')
	}
	return float64(n), true
}

func (p *cellParser) accept(row int) {
	p.table.passed += int64(p.sizes[row])
	sums := p.table.header.totals.count(len(p.wanted))
	for n, i := range p.numeric {
		sums[i] += p.numbers[row*len(p.numeric)+n]
	}
}

func (p *cellParser) reset() { p.numbers, p.sizes = p.numbers[:0], p.sizes[:0] }
