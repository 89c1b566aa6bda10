package pando

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

const (
	identitiesBytesMax = 64 << 10 // as for the command line's --auth-file
	pemBytesMax        = 4 << 20  // a system's whole bundle of CAs has about 200 KiB
)

var (
	toLineFeeds      = strings.NewReplacer("\r\n", "\n", "\r", "\n")
	beginsWithScheme = regexp.MustCompile(`^[A-Za-z0-9._-]+:`)
)

// fileError says why a file of credentials cannot be used. Connect fails at once with this error,
// instead of retrying.
type fileError struct {
	path  string
	cause error
}

func (e fileError) Error() string {
	return e.path + ": " + strings.TrimPrefix(e.cause.Error(), "pando: ")
}

func (e fileError) Unwrap() error { return e.cause }

// TLSFromFiles returns a function for Options.GetTLS that reads the PEM files at these paths anew
// for each connection. TLSFromPEM says what they contain, and which of them may be left out, as "".
func TLSFromFiles(ca, certificate, key string) func(context.Context) (*tls.Config, error) {
	return func(context.Context) (*tls.Config, error) {
		var texts [3][]byte
		for i, path := range []string{ca, certificate, key} {
			if path == "" {
				continue
			}
			var err error
			if texts[i], err = readCredentials(path, pemBytesMax); err != nil {
				return nil, fileError{path, err}
			}
		}
		trusted, err := TLSFromPEM(texts[0], nil, nil)
		if err != nil {
			return nil, fileError{ca, err}
		}
		config, err := TLSFromPEM(nil, texts[1], texts[2])
		if err != nil {
			return nil, fileError{fmt.Sprintf("certificate %q, key %q", certificate, key), err}
		}
		config.RootCAs = trusted.RootCAs
		return config, nil
	}
}

// IdentitiesFromFile returns a function for Options.GetIdentities that reads the file at this path
// anew each time. Like the command line's --auth-file, it has one SCHEME:CREDENTIAL per line.
// Blanks around that, empty lines and lines with a leading # are ignored.
func IdentitiesFromFile(path string) func(context.Context) ([]string, error) {
	return func(context.Context) ([]string, error) {
		content, err := readCredentials(path, identitiesBytesMax)
		if err != nil {
			return nil, fileError{path, err}
		}
		identities, err := parseIdentities(content)
		if err != nil {
			return nil, fileError{path, err}
		}
		return identities, nil
	}
}

// readCredentials returns the content of a file that is UTF-8, and neither empty nor too large.
func readCredentials(path string, bytesMax int) ([]byte, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, errors.Unwrap(err) // The caller names the path.
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, int64(bytesMax)+1))
	switch {
	case err != nil:
		return nil, errors.Unwrap(err)
	case len(content) == 0:
		return nil, errors.New("the file is empty")
	case len(content) > bytesMax:
		return nil, fmt.Errorf("the file has more than %d bytes", bytesMax)
	}
	return content, checkText(content)
}

// checkText also refuses the byte 0, because UTF-16 without a byte order mark would pass as UTF-8.
func checkText(content []byte) error {
	if !utf8.Valid(content) || bytes.IndexByte(content, 0) >= 0 {
		return errors.New("it must be UTF-8 text: save it as UTF-8")
	}
	return nil
}

// trimmedLines returns all lines of a file, without the blanks around each.
func trimmedLines(content []byte) []string {
	lines := strings.Split(toLineFeeds.Replace(string(content)), "\n")
	for i, line := range lines {
		lines[i] = trimBlanks(line)
	}
	return lines
}

// checkIdentity never quotes the text in its errors, because that may be a password.
func checkIdentity(text string) error {
	if strings.ContainsFunc(text, isASCIIControl) {
		return errors.New("a credential must not have control characters")
	}
	if !beginsWithScheme.MatchString(text) {
		return errors.New(
			"a credential has the form SCHEME:CREDENTIAL, without quotes, like digest:user:password")
	}
	return nil
}

func parseIdentities(content []byte) ([]string, error) {
	var identities []string
	for i, line := range trimmedLines(content) {
		if line == "" || line[0] == '#' {
			continue
		}
		if err := checkIdentity(line); err != nil {
			return nil, fmt.Errorf("line %d: %w", i+1, err)
		}
		identities = append(identities, line)
	}
	if len(identities) == 0 {
		return nil, errors.New(
			"there is no credential in it; write one per line, like digest:user:password")
	}
	return identities, nil
}

// trimBlanks removes the same blanks as the command line does, among them a byte order mark.
func trimBlanks(text string) string {
	return strings.Trim(text, " \t\n\r\v\f\u00a0\u200b\u202f\u3000\ufeff")
}

func isASCIIControl(r rune) bool { return r <= unicode.MaxASCII && unicode.IsControl(r) }
