package mysql

import (
	"context"
	"fmt"
	"strings"
	"unicode/utf8"

	protocol "github.com/go-mysql-org/go-mysql/mysql"

	"github.com/gstorm/gstorm/connectors/broker"
)

// binaryCollation is the ID of the collation of bytes.
const binaryCollation = 63

// charsets converts the texts of the binlog, which are in the character sets of their columns. It asks the server, which converts those of
// the snapshot, and whose tables differ from the standards.
type charsets struct {
	db    *conn
	known map[uint64]*charset // by the IDs of collations
}

// charset is a character set other than UTF-8.
type charset struct {
	name  string
	runes []rune // of each byte; nil: characters can have several bytes
	ascii bool   // a text with only bytes below 128 needs no conversion
}

// of returns the character set of a collation; nil for UTF-8.
func (all *charsets) of(ctx context.Context, collation uint64) (*charset, error) {
	if c, known := all.known[collation]; known {
		return c, nil
	}
	const find = "SELECT CHARACTER_SET_NAME, MAXLEN FROM information_schema.%s JOIN information_schema.CHARACTER_SETS USING (CHARACTER_SET_NAME) WHERE ID = %d"
	row, err := all.db.one(ctx, fmt.Sprintf(find, "COLLATIONS", collation))
	if row == nil && err == nil { // MariaDB has those for several character sets here
		row, err = all.db.one(ctx, fmt.Sprintf(find, "COLLATION_CHARACTER_SET_APPLICABILITY", collation))
	}
	if row == nil && (err == nil || code(err) == protocol.ER_BAD_FIELD_ERROR) {
		err = broker.Permanent(fmt.Errorf("the binlog of %s has the collation %d, which the server does not know", all.db.host, collation))
	}
	if err != nil {
		return nil, err
	}
	var c *charset
	if !strings.HasPrefix(row[0], "utf8") && collation != binaryCollation {
		if c, err = all.learn(ctx, row[0], row[1] == "1"); err != nil {
			return nil, err
		}
	}
	if all.known == nil {
		all.known = map[uint64]*charset{}
	}
	all.known[collation] = c
	return c, nil
}

// learn has the server convert all single bytes.
func (all *charsets) learn(ctx context.Context, name string, singleBytes bool) (*charset, error) {
	c, sample := &charset{name: name}, make([]byte, utf8.RuneSelf, 256)
	if name == "ucs2" || strings.HasPrefix(name, "utf") {
		return c, nil
	}
	if singleBytes {
		sample = sample[:256]
	}
	for i := range sample {
		sample[i] = byte(i)
	}
	text, err := all.decode(ctx, c, string(sample))
	c.ascii = strings.HasPrefix(text, string(sample[:utf8.RuneSelf]))
	if runes := []rune(text); len(runes) == 256 {
		c.runes = runes
	}
	return c, err
}

// decode returns a text in UTF-8. from is nil if it is already.
func (all *charsets) decode(ctx context.Context, from *charset, text string) (string, error) {
	switch {
	case from == nil || text == "" || from.ascii && !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf }):
		return text, nil
	case from.runes != nil:
		converted := make([]byte, 0, 2*len(text))
		for i := range len(text) {
			converted = utf8.AppendRune(converted, from.runes[text[i]])
		}
		return string(converted), nil
	}
	row, err := all.db.one(ctx, fmt.Sprintf("SELECT CONVERT(%s USING %s)", quoteBytes(text), from.name))
	if row == nil {
		return "", err
	}
	return row[0], nil
}
