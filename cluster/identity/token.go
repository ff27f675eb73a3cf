package identity

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"regexp"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/service/rights"
)

// secretPrefix is the beginning of every token, so that people, and programs that scan for leaked secrets, recognize one.
const secretPrefix = "gstorm_"

// secretLength is the length of a token: the prefix and 32 bytes in base64.
const secretLength = len(secretPrefix) + 43

// hashPrefix is the beginning of a hash in the file of tokens.
const hashPrefix = "sha256:"

// limitedMark is the first word of a limited token's line. Older agents take the line for a comment, so they refuse the token, and still
// follow the changes of the other lines.
const limitedMark = "#!limited"

// tokenName matches valid names of tokens.
var tokenName = regexp.MustCompile(`^[A-Za-z0-9][A-Za-z0-9._@-]{0,63}$`)

// Token is a token in the form that agents store, with a hash instead of the secret. A plain SHA-256 is enough, because a token
// has 256 random bits and can't be guessed. Slow, salted hashes are necessary only for passwords that people choose.
type Token struct {
	Name string // its owner or purpose
	Role Role   // "" if the token has Rights
	// Rights are the verbs and topologies of a limited token, such as call,views:shop-*,billing; "" if it has a Role.
	Rights  string
	Expires time.Time // zero if it does not expire
	hash    [sha256.Size]byte
}

// NewToken creates a token. The secret is for its owner, and can't be recovered later.
func NewToken(name string, role Role, expires time.Time) (secret string, t Token, err error) {
	if _, err := ParseRole(string(role)); err != nil {
		return "", t, err
	}
	return newToken(Token{Name: name, Role: role}, expires)
}

// NewLimitedToken is NewToken for a token that may only use some verbs on some topologies. A verb may also be the role read or operate. A
// topology is a name, or a prefix followed by *.
func NewLimitedToken(name string, verbs, topologies []string, expires time.Time) (secret string, t Token, err error) {
	granted, err := rights.Grant(verbs, topologies)
	if err != nil {
		return "", t, err
	}
	return newToken(Token{Name: name, Rights: granted.String()}, expires)
}

func newToken(t Token, expires time.Time) (secret string, _ Token, err error) {
	if !tokenName.MatchString(t.Name) {
		return "", Token{}, fmt.Errorf("%q can't name a token: expected letters, digits and . _ @ -, 64 at most", t.Name)
	}
	key := make([]byte, sha256.Size)
	_, _ = rand.Read(key) // never returns an error
	secret = secretPrefix + base64.RawURLEncoding.EncodeToString(key)
	t.Expires, t.hash = expires.UTC().Truncate(time.Second), sha256.Sum256([]byte(secret))
	return secret, t, nil
}

// String returns the token's line for the file of tokens.
func (t Token) String() string {
	line := fmt.Sprintf("%s %s %s%x", t.Name, t.Role, hashPrefix, t.hash)
	if t.Rights != "" {
		line = fmt.Sprintf("%s %s %s %s%x", limitedMark, t.Name, t.Rights, hashPrefix, t.hash)
	}
	if !t.Expires.IsZero() {
		line += " " + t.Expires.Format(time.RFC3339)
	}
	return line
}

// ParseTokens reads the text of a file of tokens. Each line has a name, a role, a hash and optionally the time when the token
// expires (RFC 3339), separated by spaces. The line of a limited token begins with #!limited, and has rights instead of the role. Empty
// lines and other lines that begin with # are ignored. Errors name the line in path.
func ParseTokens(path, text string) ([]Token, error) {
	var tokens []Token
	lines := map[string]int{}
	for i, line := range strings.Split(text, "\n") {
		words := strings.Fields(line)
		if len(words) == 0 || words[0][0] == '#' && words[0] != limitedMark {
			continue
		}
		t, err := parseToken(words)
		if err == nil && lines[t.Name] > 0 {
			err = fmt.Errorf("%s has a token in line %d", t.Name, lines[t.Name])
		}
		if err != nil {
			return nil, fmt.Errorf("%s:%d: %w", path, i+1, err)
		}
		lines[t.Name] = i + 1
		tokens = append(tokens, t)
	}
	return tokens, nil
}

func parseToken(words []string) (t Token, err error) {
	limited := words[0] == limitedMark
	if limited {
		words = words[1:]
	}
	if len(words) != 3 && len(words) != 4 {
		return t, fmt.Errorf("a token has a name, a role, a hash and optionally the time when it expires, not %d words: make one with gstorm token new", len(words))
	}
	if t.Name = words[0]; !tokenName.MatchString(t.Name) {
		return t, fmt.Errorf("%q can't name a token", t.Name)
	}
	if limited {
		t.Rights = words[1]
		_, err = rights.Parse(t.Rights)
	} else if t.Role, err = ParseRole(words[1]); err != nil && strings.Contains(words[1], ":") {
		err = fmt.Errorf("%w; the line of a limited token begins with %s", err, limitedMark)
	}
	if err != nil {
		return t, err
	}
	sum, err := hex.DecodeString(strings.TrimPrefix(words[2], hashPrefix))
	if err != nil || len(sum) != sha256.Size || !strings.HasPrefix(words[2], hashPrefix) {
		return t, fmt.Errorf("the hash of %s is not %s and 64 hexadecimal digits: make a token with gstorm token new", t.Name, hashPrefix)
	}
	copy(t.hash[:], sum)
	if len(words) == 4 {
		if t.Expires, err = time.Parse(time.RFC3339, words[3]); err != nil {
			return t, fmt.Errorf("%s expires at %q, which is not a time like 2030-01-31T00:00:00Z", t.Name, words[3])
		}
		t.Expires = t.Expires.UTC()
	}
	return t, nil
}
