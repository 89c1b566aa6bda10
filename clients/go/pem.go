package pando

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// TLSFromPEM returns a configuration for Options.TLS from the contents of PEM files in UTF-8, which
// may have a byte order mark, any line ends, and indentation. Without ca, the system's CAs are
// trusted. certificate and key are the client's own, for mutual TLS, and may both be empty. The key
// is in PKCS #8, PKCS #1 or SEC 1 form, and not encrypted.
func TLSFromPEM(ca, certificate, key []byte) (*tls.Config, error) {
	for i, text := range [][]byte{ca, certificate, key} {
		if err := checkText(text); err != nil {
			return nil, fmt.Errorf("pando: tls %s: %w", []string{"ca", "certificate", "key"}[i], err)
		}
	}
	config := &tls.Config{}
	if len(ca) > 0 {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM([]byte(cleanPEM(ca))) {
			return nil, errors.New("pando: tls ca: there is no valid PEM certificate in it")
		}
	}
	if len(certificate) == 0 && len(key) == 0 {
		return config, nil
	}
	keyPEM := cleanPEM(key)
	if strings.Contains(keyPEM, "BEGIN ENCRYPTED ") || strings.Contains(keyPEM, "4,ENCRYPTED") {
		return nil, errors.New("pando: tls key: it is encrypted; decrypt it with `openssl pkey`")
	}
	pair, err := tls.X509KeyPair([]byte(cleanPEM(certificate)), []byte(keyPEM))
	if err != nil {
		return nil, fmt.Errorf("pando: cannot use the certificate and its key: %w", err)
	}
	config.Certificates = []tls.Certificate{pair}
	return config, nil
}

// cleanPEM removes byte order marks, indentation and blank lines.
func cleanPEM(text []byte) string {
	lines := slices.DeleteFunc(trimmedLines(text), func(line string) bool { return line == "" })
	return strings.Join(lines, "\n") + "\n"
}
