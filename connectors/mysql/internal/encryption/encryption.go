// Package encryption has the options by which the components for MySQL encrypt their connections.
package encryption

import (
	"crypto/tls"
	"crypto/x509"
	"errors"

	"github.com/gstorm/gstorm/connectors/broker"
	"github.com/gstorm/gstorm/connectors/catalog"
)

// verifyCA is the value of the option tls_verify that ignores the names in a certificate.
const verifyCA = "ca"

// Options returns the options.
func Options() []catalog.Option {
	return append(broker.TLSOptions(), catalog.Option{Name: "tls_verify", Type: catalog.Text, Default: "identity", Choices: []string{"identity", verifyCA},
		Doc: "`identity`: the server's certificate must name the host; `ca`: it only must be signed by `tls_ca`, as the one that MySQL generates is"})
}

// Check returns the errors in the values of Options.
func Check(v catalog.Values) error {
	if v.Text("tls_verify") == verifyCA && !v.Has("tls_ca") {
		return errors.New("option tls_verify: ca needs tls_ca, because anyone can get a certificate from the system's authorities")
	}
	return broker.CheckTLS(v)
}

// Config returns the configuration that Options describe; nil: connections are not encrypted.
func Config(v catalog.Values) (*tls.Config, error) {
	config, err := broker.TLS(v)
	if config == nil || config.RootCAs == nil || v.Text("tls_verify") != verifyCA {
		return config, err
	}
	config.InsecureSkipVerify = true // VerifyConnection checks all but the name
	config.VerifyConnection = func(state tls.ConnectionState) error {
		options := x509.VerifyOptions{Roots: config.RootCAs, Intermediates: x509.NewCertPool()}
		for _, certificate := range state.PeerCertificates[1:] {
			options.Intermediates.AddCert(certificate)
		}
		_, err := state.PeerCertificates[0].Verify(options)
		return err
	}
	return config, nil
}
