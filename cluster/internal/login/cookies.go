package login

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"time"
)

// jar makes and opens cookies that are encrypted and authenticated. They have all that a login needs, so no agent stores anything.
type jar struct {
	keys   []cipher.AEAD // the first one seals
	path   string
	secure bool
}

// newKeys derives a key from each gossip key. The client's secret is a part of each, so a gossip key alone can't make a session.
func newKeys(gossip [][]byte, secret, purpose string) (keys []cipher.AEAD, err error) {
	for _, from := range gossip {
		key, err := hkdf.Key(sha256.New, from, []byte(secret), "gstorm login 1 "+purpose, 32)
		if err != nil {
			return nil, err
		}
		block, err := aes.NewCipher(key)
		if err != nil {
			return nil, err
		}
		sealer, err := cipher.NewGCMWithRandomNonce(block)
		if err != nil {
			return nil, err
		}
		keys = append(keys, sealer)
	}
	if len(keys) == 0 {
		return nil, errors.New("there is no gossip key to seal sessions with")
	}
	return keys, nil
}

// sealed is the content of a cookie.
type sealed struct {
	Expires int64           `json:"e"`
	Value   json.RawMessage `json:"v"`
}

// longestCookie is the size in bytes of name and value above which browsers drop a cookie.
const longestCookie = 4096

// set adds a cookie to an answer.
func (j *jar) set(w http.ResponseWriter, name string, v any, now time.Time, valid time.Duration) error {
	value, err := json.Marshal(v)
	if err != nil {
		return err
	}
	plain, err := json.Marshal(sealed{now.Add(valid).Unix(), value})
	if err != nil {
		return err
	}
	text := base64.RawURLEncoding.EncodeToString(j.keys[0].Seal(nil, nil, plain, []byte(name)))
	if len(name)+len(text) > longestCookie {
		return errors.New("it does not fit into a cookie")
	}
	j.write(w, name, text, int(valid.Seconds()))
	return nil
}

// remove has the browser delete a cookie.
func (j *jar) remove(w http.ResponseWriter, name string) { j.write(w, name, "", -1) }

func (j *jar) write(w http.ResponseWriter, name, value string, seconds int) {
	// Lax, because the provider's redirect is a navigation from another site.
	http.SetCookie(w, &http.Cookie{Name: name, Value: value, Path: j.path, MaxAge: seconds, Secure: j.secure, HttpOnly: true, SameSite: http.SameSiteLaxMode})
}

// get decodes the first valid cookie with a name into v. There can be several, if clusters share a host.
func (j *jar) get(r *http.Request, name string, v any, now time.Time) (expires time.Time, ok bool) {
	for _, c := range r.CookiesNamed(name) {
		text, err := base64.RawURLEncoding.Strict().DecodeString(c.Value)
		if err != nil {
			continue
		}
		for _, key := range j.keys {
			var s sealed
			plain, err := key.Open(nil, nil, text, []byte(name))
			if err == nil && json.Unmarshal(plain, &s) == nil && now.Unix() < s.Expires && json.Unmarshal(s.Value, v) == nil {
				return time.Unix(s.Expires, 0), true
			}
		}
	}
	return time.Time{}, false
}
