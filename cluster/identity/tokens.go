package identity

import (
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/gstorm/gstorm/internal/sys/textfile"
)

// Tokens are the tokens of a file. Its methods may be called from any goroutine. Changes of the file take effect at the next
// Check.
type Tokens struct{ all *watched[[]Token] }

// Identity is the owner of a token.
type Identity struct {
	Name string
	Role Role // "" for a limited token, which allows no role
}

// TokenError says why a token was refused. The reason is for the log. Clients are told only if Known is set, because others may
// be guessing tokens.
type TokenError struct {
	Reason string
	Known  bool // the token is in the file
}

// Error returns the reason.
func (e *TokenError) Error() string { return e.Reason }

// OpenTokens reads a file of tokens, see ParseTokens.
func OpenTokens(path string, log *slog.Logger) (*Tokens, error) {
	all, err := watch(log, func() ([]Token, error) { return readTokens(path) }, path)
	if err != nil {
		return nil, err
	}
	return &Tokens{all}, nil
}

func readTokens(path string) ([]Token, error) {
	text, err := textfile.Read(path)
	if err != nil {
		return nil, fmt.Errorf("the tokens: %w", err)
	}
	return ParseTokens(path, text)
}

// Check returns the owner of a token, which is the text after Bearer in an Authorization header. The error is a *TokenError. The
// time that Check takes does not reveal how much of a token was guessed correctly.
func (t *Tokens) Check(secret string) (Identity, error) {
	found, err := t.Find(secret)
	return Identity{found.Name, found.Role}, err
}

// Find is Check, but returns the whole token, with the rights of a limited one.
func (t *Tokens) Find(secret string) (Token, error) {
	if len(secret) != secretLength || !strings.HasPrefix(secret, secretPrefix) {
		return Token{}, &TokenError{Reason: fmt.Sprintf("malformed: a token is %d characters and begins with %s", secretLength, secretPrefix)}
	}
	hash := sha256.Sum256([]byte(secret))
	var found *Token
	all := t.all.get()
	for i := range all {
		if subtle.ConstantTimeCompare(hash[:], all[i].hash[:]) == 1 {
			found = &all[i]
		}
	}
	switch {
	case found == nil:
		return Token{}, &TokenError{Reason: fmt.Sprintf("unknown: no token has the hash %s%x", hashPrefix, hash)}
	case !found.Expires.IsZero() && !time.Now().Before(found.Expires):
		return Token{}, &TokenError{Reason: fmt.Sprintf("expired: the token of %s was valid until %s", found.Name, Day(found.Expires)), Known: true}
	}
	return *found, nil
}

// AddToken appends a token to a file of tokens, which it creates if necessary. It is an error if the file has a token with the
// same name.
func AddToken(path string, t Token) error {
	content, err := os.ReadFile(path)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	text, err := textfile.Decode(path, content)
	if err != nil {
		return err
	}
	if e, _ := textfile.Detect(content, textfile.Encoding{}); e != textfile.UTF8 {
		return fmt.Errorf("%s is in %s, so no line can be added: %s", path, e, textfile.Fix)
	}
	line := t.String() + "\n"
	if text != "" && !strings.HasSuffix(text, "\n") {
		line = "\n" + line
	}
	if _, err := ParseTokens(path, text+line); err != nil {
		return err
	}
	file, err := os.OpenFile(path, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = file.WriteString(line)
	return errors.Join(err, file.Sync(), file.Close())
}
