package broker

import (
	"crypto/tls"
	"errors"

	"github.com/gstorm/gstorm/connectors/catalog"
	"github.com/gstorm/gstorm/connectors/internal/tlsfiles"
)

// TLSOptions returns the options for encrypted connections.
func TLSOptions() []catalog.Option {
	return []catalog.Option{
		{Name: "tls", Type: catalog.Truth, Default: false, Doc: "encrypt the connection, and check the server's certificate"},
		{Name: "tls_ca", Type: catalog.Text, File: catalog.Support, Doc: "PEM file with the authorities to trust instead of the system's"},
		{Name: "tls_cert", Type: catalog.Text, File: catalog.Support, Doc: "PEM file with the client's certificate"},
		{Name: "tls_key", Type: catalog.Text, File: catalog.Support, Doc: "PEM file with its key, for example `$secretfile:NAME`"},
	}
}

// TLS returns the configuration that TLSOptions describe; nil if connections are not encrypted. It reads the files, so it is called by
// the task and not when the options are checked.
func TLS(v catalog.Values) (*tls.Config, error) {
	if !v.Bool("tls") {
		return nil, nil
	}
	return tlsfiles.Load(v, "tls")
}

// CheckTLS returns an error for TLSOptions that contradict each other.
func CheckTLS(v catalog.Values) error {
	switch {
	case !v.Bool("tls") && (v.Has("tls_ca") || v.Has("tls_cert") || v.Has("tls_key")):
		return errors.New("the options tls_ca, tls_cert and tls_key need tls: true")
	case v.Has("tls_cert") != v.Has("tls_key"):
		return errors.New("the options tls_cert and tls_key belong together")
	}
	return nil
}
