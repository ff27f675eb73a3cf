package identity

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/gstorm/gstorm/internal/sys/textfile"
)

// Files are the paths of a member's PEM files.
type Files struct {
	CA   string // one or more trusted certificates; both the old and the new one while the authority is being replaced
	Cert string // the member's own certificate, followed by intermediate ones
	Key  string
	// Name must be in the certificate of every member. It is MemberName of the cluster, or, with certificates from another
	// authority, a name that this authority gives to nobody else.
	Name string
}

// TLS is the configuration with which a member connects to members, and accepts connections from members and visitors. Its
// methods may be called from any goroutine. Renewed certificates on the disk are used from the next connection on.
type TLS struct {
	files Files
	log   *slog.Logger
	now   *watched[*material]

	mu       sync.Mutex
	reminded time.Time
}

// material is the content of the files.
type material struct {
	pool *x509.CertPool
	own  tls.Certificate
	ends []ending
}

// ending is a certificate whose expiry is watched.
type ending struct {
	file string
	cert *x509.Certificate
}

// LoadTLS reads the files of a member. It returns an error for everything that would make other members refuse the certificate:
// another authority, another name, another use, or an expired certificate.
func LoadTLS(f Files, log *slog.Logger) (*TLS, error) {
	t := &TLS{files: f, log: log}
	var err error
	if t.now, err = watch(log, f.read, f.CA, f.Cert, f.Key); err != nil {
		return nil, err
	}
	t.Remind()
	return t, nil
}

func (f Files) read() (*material, error) {
	authorities, err := readCertificates(f.CA)
	if err != nil {
		return nil, err
	}
	m := &material{pool: x509.NewCertPool()}
	for _, c := range authorities {
		m.pool.AddCert(c)
		m.ends = append(m.ends, ending{f.CA, c})
	}
	if m.own, err = readPair(f.Cert, f.Key); err != nil {
		return nil, fmt.Errorf("the certificate %s with the key %s: %w", f.Cert, f.Key, err)
	}
	m.ends = append(m.ends, ending{f.Cert, m.own.Leaf})
	chain := []*x509.Certificate{m.own.Leaf}
	for _, der := range m.own.Certificate[1:] {
		c, err := x509.ParseCertificate(der)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", f.Cert, err)
		}
		chain = append(chain, c)
	}
	for _, use := range bothEnds {
		if err := f.verify(m.pool, chain, use); err != nil {
			return nil, fmt.Errorf("no member of the cluster would accept the certificate %s: %w", f.Cert, err)
		}
	}
	return m, nil
}

// readPair reads a certificate and its key.
func readPair(cert, key string) (tls.Certificate, error) {
	certificate, err := readPEM(cert)
	if err != nil {
		return tls.Certificate{}, err
	}
	secret, err := readPEM(key)
	if err != nil {
		return tls.Certificate{}, err
	}
	return tls.X509KeyPair(certificate, secret)
}

// readPEM reads a file with PEM blocks. It removes a byte-order mark, because the first block would not be found after it. The
// text between blocks may have any encoding.
func readPEM(path string) ([]byte, error) {
	content, err := os.ReadFile(path)
	if text, bad := textfile.Decode(path, content); bad == nil {
		content = []byte(text)
	}
	return content, err
}

// readCertificates reads a file with one or more certificates.
func readCertificates(path string) ([]*x509.Certificate, error) {
	rest, err := readPEM(path)
	if err != nil {
		return nil, fmt.Errorf("the authority's certificate: %w", err)
	}
	var all []*x509.Certificate
	for {
		var block *pem.Block
		if block, rest = pem.Decode(rest); block == nil {
			break
		}
		if block.Type != "CERTIFICATE" {
			continue
		}
		c, err := x509.ParseCertificate(block.Bytes)
		if err != nil {
			return nil, fmt.Errorf("%s: certificate %d: %w", path, len(all)+1, err)
		}
		all = append(all, c)
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%s has no certificate in PEM format", path)
	}
	return all, nil
}

// verify returns an error if a chain of certificates, the peer's own one first, is not that of a member.
func (f Files) verify(pool *x509.CertPool, chain []*x509.Certificate, use x509.ExtKeyUsage) error {
	between := x509.NewCertPool()
	for _, c := range chain[1:] {
		between.AddCert(c)
	}
	leaf := chain[0]
	_, err := leaf.Verify(x509.VerifyOptions{Roots: pool, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{use}, DNSName: f.Name})
	var invalid x509.CertificateInvalidError
	switch {
	case errors.As(err, new(x509.UnknownAuthorityError)):
		return fmt.Errorf("it was not issued by the cluster's authority (%s): %w", f.CA, err)
	case errors.As(err, new(x509.HostnameError)):
		return fmt.Errorf("it must be valid for the name %s, but it is valid for %s", f.Name, cmp.Or(strings.Join(leaf.DNSNames, ", "), "none"))
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired && time.Now().Before(invalid.Cert.NotBefore):
		return fmt.Errorf("the certificate of %s is valid only from %s on; are the clocks right?", invalid.Cert.Subject, Day(invalid.Cert.NotBefore))
	case errors.As(err, &invalid) && invalid.Reason == x509.Expired:
		return fmt.Errorf("the certificate of %s expired on %s: renew it", invalid.Cert.Subject, Day(invalid.Cert.NotAfter))
	case errors.As(err, &invalid) && invalid.Reason == x509.IncompatibleUsage:
		return errors.New("it must be valid for servers and clients (extended key usages serverAuth and clientAuth)")
	}
	return err
}

// Server returns the configuration for a listener that members and visitors connect to. Visitors have no certificate, or any of
// the cluster's authority. Connections with a certificate of another authority, or an expired one, are refused. protocols are
// offered by ALPN (h2, http/1.1, ...).
func (t *TLS) Server(protocols ...string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			m := t.current()
			return &tls.Config{
				MinVersion: tls.VersionTLS13, NextProtos: protocols,
				Certificates: []tls.Certificate{m.own}, ClientCAs: m.pool, ClientAuth: tls.VerifyClientCertIfGiven,
				// A resumed session could belong to a certificate that is no longer valid.
				SessionTicketsDisabled: true,
			}, nil
		},
	}
}

// Member reports whether a connection that was accepted with Server comes from a member. All others come from visitors.
func (t *TLS) Member(s tls.ConnectionState) bool {
	return len(s.VerifiedChains) > 0 && s.VerifiedChains[0][0].VerifyHostname(t.files.Name) == nil
}

// HostName returns the host of a connection's Member: the first name or address in its certificate that not all members share.
func (t *TLS) HostName(s tls.ConnectionState) string {
	leaf := s.VerifiedChains[0][0]
	for _, name := range leaf.DNSNames {
		if name != t.files.Name {
			return name
		}
	}
	if len(leaf.IPAddresses) > 0 {
		return leaf.IPAddresses[0].String()
	}
	return leaf.Subject.CommonName
}

// Client returns the configuration for connections to members. The peer must be a member; its address does not matter.
func (t *TLS) Client(protocols ...string) *tls.Config {
	return &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: protocols, ServerName: t.files.Name,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &t.current().own, nil },
		// VerifyConnection does the verification instead of crypto/tls, because the trusted authorities may have changed since.
		InsecureSkipVerify: true,
		VerifyConnection: func(s tls.ConnectionState) error {
			if err := t.files.verify(t.current().pool, s.PeerCertificates, x509.ExtKeyUsageServerAuth); err != nil {
				return fmt.Errorf("the certificate of the other side: %w", err)
			}
			return nil
		},
	}
}

// Visitor returns the configuration for people and programs that are not members. ca is the file with the trusted certificates.
// If name is empty, the certificate must be valid for the address, as usual, otherwise for that name.
func Visitor(ca, name string) (*tls.Config, error) {
	authorities, err := readCertificates(ca)
	if err != nil {
		return nil, err
	}
	pool := x509.NewCertPool()
	for _, c := range authorities {
		pool.AddCert(c)
	}
	return &tls.Config{MinVersion: tls.VersionTLS13, RootCAs: pool, ServerName: name}, nil
}

func (t *TLS) current() *material {
	t.Remind()
	return t.now.get()
}

// remindEvery is how often the log warns about a certificate that expires soon.
const remindEvery = 24 * time.Hour

// Remind logs, at most once a day, which certificates expire soon (see Certificate.EndsSoon). Every connection calls it. An agent
// has to call it too, in case its connections last long.
func (t *TLS) Remind() {
	t.mu.Lock()
	defer t.mu.Unlock()
	now := time.Now()
	if now.Sub(t.reminded) < remindEvery {
		return
	}
	t.reminded = now
	for _, e := range t.now.get().ends {
		left := e.cert.NotAfter.Sub(now)
		switch {
		case left <= 0:
			t.log.Error("a certificate has expired: agents and clients no longer accept it", "file", e.file, "ended", Day(e.cert.NotAfter))
		case endsSoon(e.cert, now):
			t.log.Warn("a certificate expires soon: renew it", "file", e.file, "ends", Day(e.cert.NotAfter))
		}
	}
}
