package line

import (
	"bytes"
	"runtime"
	"sync"
	"sync/atomic"

	"github.com/gstorm/gstorm/internal/value/packed"
	"github.com/gstorm/gstorm/internal/value/rowsource"
)

// Packer is a Cutter that can add the values of many lines to a block.
type Packer interface {
	// Pack adds up to most records to an empty block, as long as they are valid, each alone in the line after the one before, and were read
	// already. Next would have returned the same values. It returns where the last one ends, and its line; 0: there was none.
	Pack(to *packed.Block, most int) (end, number int64)
	// Wait waits for the goroutines that parse ahead. It is called before the Cutter is dropped.
	Wait()
}

// rowParser parses lines that need no context. One goroutine at a time uses it.
type rowParser interface {
	// parse adds the row of the first line of a text to a block. It returns the sizes of the record and of its line, or zeros if the line is
	// incomplete, invalid or unusual.
	parse(to *packed.Block, text []byte) (size, line int)
	// accept says that the i-th row since reset is the next record of the text. Others may turn out to be within a record of several lines.
	accept(i int)
	reset()
}

const (
	// chunkBytes is how much text a goroutine parses at a time.
	chunkBytes = 32 << 10
	// parallelBuffer is how much is read at a time for that.
	parallelBuffer = 1 << 20
	// mostHelpers is how many goroutines parse for one reader. More would wait for it, because it reads the file and the event times alone.
	mostHelpers = 3
	// busyCores are left to the reader and to its consumer.
	busyCores = 2
)

// helpers counts the goroutines that parse ahead in this process.
var helpers atomic.Int32

func spareCores() int { return runtime.GOMAXPROCS(0) - busyCores }

// Parallel returns the limits with which a Packer parses a file of some size on several cores, if that pays.
func (l Limits) Parallel(size int64) Limits {
	if spareCores() > 0 && size >= parallelBuffer {
		l.buffer, l.chunk = parallelBuffer, chunkBytes
	}
	return l
}

// packer is the part of a Packer that does not depend on the format. Other goroutines may parse the lines of the buffer ahead, each as if it
// were a record. A result is only used when the Cutter is between two records at that very offset, so it is the same as without them.
type packer struct {
	newParser func() rowParser
	chunkSize int // 0: nothing is parsed ahead
	own       rowParser
	all       []*chunk     // for their memory
	chunks    []*chunk     // of the buffer
	current   int          // index of the first one that is not used up
	claimed   atomic.Int32 // how many of them a goroutine has begun
	running   sync.WaitGroup
}

// chunk is some whole lines, and their rows.
type chunk struct {
	text    []byte
	offset  int64
	parser  rowParser
	parsing sync.WaitGroup
	parsed  atomic.Bool
	block   packed.Block
	lines   []parsedLine // by row
	next    int          // index of the first of rows
	rows    packed.Rows
}

type parsedLine struct {
	offset     int64
	size, line int
}

// Wait implements Packer. It must also be called before the buffer changes.
func (p *packer) Wait() { p.running.Wait() }

// pack adds the rows of up to most lines of a buffer, which begins at an offset. It returns where in it the last record and its line end.
func (p *packer) pack(to *packed.Block, most int, text []byte, offset int64) (end, used int) {
	if p.own == nil {
		p.own = p.newParser()
	}
	p.own.reset()
	if p.chunkSize > 0 && len(text) >= 4*p.chunkSize && p.chunkAt(offset) == nil {
		p.parseAhead(text, offset)
	}
	for parsed := 0; to.Len() < most && to.Size() < rowsource.BlockBytes; {
		var size, line int
		if c := p.chunkAt(offset + int64(used)); c != nil {
			p.await(c)
			size, line = c.take(to, offset+int64(used))
		} else if size, line = p.own.parse(to, text[used:]); line > 0 {
			p.own.accept(parsed)
			parsed++
		}
		if line == 0 {
			break
		}
		end, used = used+size, used+line
	}
	return end, used
}

// chunkAt returns the chunk with an offset, or nil. Offsets never decrease.
func (p *packer) chunkAt(offset int64) *chunk {
	for ; p.current < len(p.chunks); p.current++ {
		if c := p.chunks[p.current]; offset < c.offset+int64(len(c.text)) {
			return c
		}
	}
	return nil
}

// reserveHelpers adds to helpers as many as there are spare cores for, and returns their number.
func reserveHelpers() (n int) {
	for spare := spareCores(); n < mostHelpers; n++ {
		if int(helpers.Add(1)) > spare {
			helpers.Add(-1)
			break
		}
	}
	return n
}

// parseAhead cuts a buffer into chunks and starts the goroutines that parse them, unless no core is spare.
func (p *packer) parseAhead(text []byte, offset int64) {
	p.Wait()
	n := reserveHelpers()
	if n == 0 {
		return
	}
	p.chunks, p.current = nil, 0
	p.claimed.Store(0)
	for len(text) > 0 {
		size := min(p.chunkSize, len(text)) - 1
		rest := bytes.IndexByte(text[size:], '\n')
		if rest < 0 {
			break
		}
		size += rest + 1
		if len(p.chunks) == len(p.all) {
			p.all = append(p.all, &chunk{parser: p.newParser(), block: packed.NewBlock(p.chunkSize)})
		}
		c := p.all[len(p.chunks)]
		c.text, c.offset = text[:size], offset
		c.parsed.Store(false)
		c.parsing.Add(1)
		p.chunks, text, offset = p.all[:len(p.chunks)+1], text[size:], offset+int64(size)
	}
	for range n {
		p.running.Go(func() {
			defer helpers.Add(-1)
			for p.parseNext() {
			}
		})
	}
}

// parseNext parses a chunk that no goroutine has begun. It returns false if there is none.
func (p *packer) parseNext() bool {
	i := int(p.claimed.Add(1)) - 1
	if i >= len(p.chunks) {
		return false
	}
	p.chunks[i].parse()
	return true
}

// await returns when a chunk is parsed. It parses others meanwhile.
func (p *packer) await(c *chunk) {
	for !c.parsed.Load() {
		if !p.parseNext() {
			c.parsing.Wait()
		}
	}
}

func (c *chunk) parse() {
	c.block.Reset()
	c.parser.reset()
	c.lines, c.next = c.lines[:0], 0
	for at := 0; at < len(c.text); {
		size, line := c.parser.parse(&c.block, c.text[at:])
		if line > 0 {
			c.lines = append(c.lines, parsedLine{c.offset + int64(at), size, line})
		} else {
			line = bytes.IndexByte(c.text[at:], '\n') + 1
		}
		at += line
	}
	if len(c.lines) > 0 {
		c.rows = c.block.Rows()
	}
	c.parsed.Store(true)
	c.parsing.Done()
}

// take is rowParser.parse and accept for the line at an offset.
func (c *chunk) take(to *packed.Block, offset int64) (size, line int) {
	for c.next < len(c.lines) && c.lines[c.next].offset <= offset {
		l, row := c.lines[c.next], c.rows.Next()
		c.next++
		if l.offset == offset {
			to.AddRow(row)
			c.parser.accept(c.next - 1)
			return l.size, l.line
		}
	}
	return 0, 0
}
