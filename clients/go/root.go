package pando

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// With much more metadata, a server would close the connection without saying why.
const rootBytesMax = 4096

var (
	endsWithPort = regexp.MustCompile(`:[0-9]+$`)
	invalidName  = regexp.MustCompile(`/\.{0,2}(/|$)`)
)

// splitRoot returns the addresses of the endpoints, and their root or "". The servers check the
// characters of a path.
func splitRoot(endpoints []string) (addresses []string, root string, err error) {
	var roots []string
	for _, endpoint := range endpoints {
		address, _, rooted := strings.Cut(endpoint, "/")
		if rooted && !endsWithPort.MatchString(address) {
			return nil, "", fmt.Errorf("pando: %q: expected HOST:PORT or HOST:PORT/path", endpoint)
		}
		addresses, roots = append(addresses, address), append(roots, endpoint[len(address):])
	}
	root = roots[len(roots)-1]
	others := slices.Compact(roots[:len(roots)-1])
	switch {
	case len(others) > 1 || len(others) == 1 && others[0] != "" && others[0] != root:
		return nil, "", errors.New(
			"pando: the endpoints have different roots: write it once, as in a:7400,b:7400/app")
	case root == "/":
		return addresses, "", nil
	case invalidName.MatchString(root) || len(root) > rootBytesMax:
		return nil, "", fmt.Errorf("pando: the root is not a valid path: expected one like "+
			"/app/jobs, without a last slash, of at most %d bytes", rootBytesMax)
	}
	return addresses, root, nil
}
