package mysql

import (
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/gstorm/gstorm"
	"github.com/gstorm/gstorm/connectors/connectortest"
)

// generateCertificates writes the files that MySQL generates for itself. The server's certificate names no host.
func generateCertificates(t *testing.T, directory string) {
	key, err := rsa.GenerateKey(rand.Reader, 2048)
	must(t, err)
	save := func(name, kind string, data []byte) {
		must(t, os.WriteFile(filepath.Join(directory, name), pem.EncodeToMemory(&pem.Block{Type: kind, Bytes: data}), 0o644))
	}
	from, until := time.Now().Add(-time.Hour), time.Now().Add(time.Hour)
	authority := &x509.Certificate{Subject: pkix.Name{CommonName: "authority"}, NotBefore: from, NotAfter: until, IsCA: true, BasicConstraintsValid: true}
	for name, certificate := range map[string]*x509.Certificate{"ca.pem": authority, "server-cert.pem": {Subject: pkix.Name{CommonName: "server"}, NotBefore: from, NotAfter: until}} {
		data, err := x509.CreateCertificate(rand.Reader, certificate, authority, key.Public(), key)
		must(t, err)
		save(name, "CERTIFICATE", data)
	}
	save("server-key.pem", "RSA PRIVATE KEY", x509.MarshalPKCS1PrivateKey(key))
}

func testAuthority(t *testing.T, disk *server) {
	own, foreign := filepath.Join(disk.Folder, "data"), t.TempDir()
	generateCertificates(t, foreign)
	if disk.mariaDB {
		generateCertificates(t, own)
	}
	s := disk.clone(t, 1, "--ssl-cert=server-cert.pem", "--ssl-key=server-key.pem", "--require-secure-transport=ON")
	options := func(directory, verify string, more ...any) []any {
		return slices.Concat(more, []any{"tls", true, "tls_ca", filepath.Join(directory, "ca.pem"), "tls_verify", verify})
	}
	connectortest.SpoutFails(t, s.spout(t, options(own, "identity", notes...)...), "tls_verify: ca")
	connectortest.SpoutFails(t, s.spout(t, options(foreign, "ca", notes...)...), "unknown authority")
	r := s.begin(t, connectortest.Positions{}, options(own, "ca", notes...)...)
	r.Want("old")
	if failed := write(t, open(t, s.bolt(t, options(own, "ca", "table", "notes")...)), gstorm.Fields{"text"}, []any{"encrypted"}); failed != nil {
		t.Fatal(failed)
	}
	r.Want("encrypted")
	if _, err := Definitions()[0].Build(s.options("tables", "notes", "tls", true, "tls_verify", "ca"), nil); err == nil {
		t.Error("tls_verify: ca is accepted without tls_ca")
	}
}
