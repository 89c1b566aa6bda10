package pando

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

const profileBytesMax = 1 << 20

var (
	profileEndpoint = regexp.MustCompile(
		`^(?:\[[\w.:%-]+\]|[\w.-]+):([0-9]+)(?:/[^\x00-\x20\x7f]*)?$`)
	profileServerName = regexp.MustCompile(`^[\w.:-]+$`)
	// Matches the text of a profile that was passed in place of its path. An error about a missing
	// file would otherwise print its secrets.
	profileText = regexp.MustCompile(`[\r\n]|-----BEGIN |endpoints[ \t]*=`)
)

// OptionsFromProfile returns the options for a profile, as `pando add-app` writes it. Its endpoints
// are read now. Its certificates and identities are read again by GetTLS and GetIdentities.
// Identities that the caller adds are sent besides those of the profile. To replace those, also set
// GetIdentities to nil.
func OptionsFromProfile(path string) (Options, error) {
	if profileText.MatchString(path) {
		return Options{}, errors.New("pando: expected the path of a profile, but got its text")
	}
	first, err := readProfile(path)
	if err != nil {
		return Options{}, fmt.Errorf("pando: %w", fileError{path, err})
	}
	readAgain := func() (profile, error) {
		current, err := readProfile(path)
		// A session cannot turn TLS on or off, and a password that is meant for TLS must not be
		// sent without it.
		if err == nil && current.plaintext != first.plaintext {
			err = errors.New("the setting tls has changed, which needs a restart of the program")
		}
		if err != nil {
			return profile{}, fileError{path, err}
		}
		return current, nil
	}
	options := Options{Endpoints: first.endpoints}
	options.GetIdentities = func(context.Context) ([]string, error) {
		current, err := readAgain()
		return current.identities, err
	}
	if !first.plaintext {
		options.GetTLS = func(context.Context) (*tls.Config, error) {
			current, err := readAgain()
			return current.tls, err
		}
	}
	return options, nil
}

// profile is what a profile says (docs/formats/profile.md). No error about it repeats a value,
// which may be a secret.
type profile struct {
	endpoints, identities []string
	// TLS is the default, so that a truncated file never causes a password to be sent unencrypted.
	plaintext          bool
	serverName         string
	certificates, keys []string    // PEM blocks; with a key, the first certificate is the client's
	tls                *tls.Config // made of the three fields above; nil with plaintext
}

func readProfile(path string) (profile, error) {
	var p profile
	content, err := readCredentials(path, pemBytesMax)
	if err != nil {
		return p, err
	}
	if err := p.parse(content); err != nil {
		return p, err
	}
	switch {
	case len(p.endpoints) == 0:
		return p, errors.New("the line endpoints = HOST:PORT is missing")
	case len(p.keys) > min(len(p.certificates), 1):
		return p, errors.New("it may have one private key, which needs its certificate")
	case p.plaintext && (len(p.certificates) > 0 || p.serverName != ""):
		return p, errors.New("tls = off contradicts its certificates or tls-server-name")
	}
	if _, _, err := splitRoot(p.endpoints); err != nil || p.plaintext {
		return p, err
	}
	var chain, key []byte
	if len(p.keys) > 0 {
		chain, key = []byte(strings.Join(p.certificates, "")), []byte(p.keys[0])
	}
	ca := []byte(strings.Join(p.certificates[len(p.keys):], ""))
	if p.tls, err = TLSFromPEM(ca, chain, key); err == nil {
		p.tls.ServerName = p.serverName
	}
	return p, err
}

func (p *profile) parse(content []byte) error {
	if len(content) > profileBytesMax {
		return errors.New("it is larger than 1 MiB")
	}
	lines := trimmedLines(content)
	seen := map[string]bool{}
	for i := 0; i < len(lines); {
		count := 1
		var err error
		if strings.HasPrefix(lines[i], "-----BEGIN ") {
			count, err = p.readBlock(lines[i:])
		} else if lines[i] != "" && lines[i][0] != '#' {
			err = p.readSetting(lines[i], seen)
		}
		if err != nil {
			return fmt.Errorf("line %d: %w", i+1, err)
		}
		i += count
	}
	return nil
}

// readBlock reads the PEM block with which the lines begin, and returns the number of its lines.
func (p *profile) readBlock(lines []string) (int, error) {
	for i := 1; i < len(lines) && !strings.HasPrefix(lines[i], "-----BEGIN "); i++ {
		if !strings.HasPrefix(lines[i], "-----END ") {
			continue
		}
		if !strings.HasSuffix(lines[0], "-----") ||
			lines[i] != strings.Replace(lines[0], "BEGIN", "END", 1) {
			return 0, errors.New("the BEGIN or END line of the PEM block is damaged")
		}
		block := strings.Join(lines[:i+1], "\n") + "\n"
		if strings.HasSuffix(lines[0], " CERTIFICATE-----") {
			p.certificates = append(p.certificates, block)
		} else if strings.HasSuffix(lines[0], " PRIVATE KEY-----") {
			p.keys = append(p.keys, block)
		}
		return i + 1, nil
	}
	return 0, errors.New("the PEM block has no END line")
}

func (p *profile) readSetting(line string, seen map[string]bool) error {
	name, value, found := strings.Cut(line, "=")
	name, value = trimBlanks(name), trimBlanks(value)
	if !found || !slices.Contains([]string{"endpoints", "auth", "tls", "tls-server-name"}, name) {
		return errors.New(
			"expected NAME = VALUE with endpoints, auth, tls or tls-server-name, or a PEM block")
	}
	if seen[name] && name != "auth" {
		return fmt.Errorf("%s is set twice", name)
	}
	seen[name] = true
	switch name {
	case "endpoints":
		for item := range strings.SplitSeq(value, ",") {
			if item = trimBlanks(item); item != "" {
				p.endpoints = append(p.endpoints, item)
			}
		}
		if len(p.endpoints) == 0 || slices.ContainsFunc(p.endpoints, isNoEndpoint) {
			return errors.New("expected endpoints like a:7400,b:7400 or a:7400,b:7400/app")
		}
	case "auth":
		p.identities = append(p.identities, value)
		return checkIdentity(value)
	case "tls":
		if p.plaintext = value == "off"; !p.plaintext && value != "on" {
			return errors.New("tls must be on or off")
		}
	default:
		if p.serverName = value; !profileServerName.MatchString(value) {
			return errors.New("tls-server-name must be a host name, without quotes")
		}
	}
	return nil
}

func isNoEndpoint(item string) bool {
	found := profileEndpoint.FindStringSubmatch(item)
	if found == nil {
		return true
	}
	port, err := strconv.ParseUint(found[1], 10, 16)
	return err != nil || port == 0
}
