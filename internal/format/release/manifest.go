package release

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/http"
	"slices"
	"strings"
)

const maxAssetBytes = 64 << 20

// Manifest has the SHA-256 digest of each file of the web client, by its name in the build.
type Manifest map[string]string

// OpenManifest verifies and parses a manifest.
func OpenManifest(text, signature []byte, key string) (Manifest, error) {
	if err := verifySignature(text, signature, manifestNamespace, []string{key}); err != nil {
		return nil, err
	}
	return parseManifest(string(text))
}

func parseManifest(text string) (Manifest, error) {
	m := Manifest{}
	for line := range strings.Lines(text) {
		digest, name, _ := strings.Cut(strings.TrimSuffix(line, "\n"), "  ")
		if len(digest) != 2*sha256.Size || !fs.ValidPath(name) || m[name] != "" {
			return nil, fmt.Errorf("line %d: want a SHA-256 digest and a new file name", len(m)+1)
		}
		m[name] = digest
	}
	if m["index.html"] == "" {
		return nil, errors.New("index.html is not listed")
	}
	return m, nil
}

// Comparison is the result of CheckWebClient.
type Comparison struct {
	Matching int
	// NotServed counts the files of the console and the SDK, which a server may not offer.
	NotServed int
	// Differing has the paths whose content is wrong or missing.
	Differing []string
}

// CheckWebClient compares what a server sends to this client with a manifest.
func CheckWebClient(ctx context.Context, client *http.Client, origin string, m Manifest) (c Comparison, err error) {
	for _, name := range slices.Sorted(maps.Keys(m)) {
		for _, path := range listPaths(name) {
			digest := sha256.New()
			err := copyURL(ctx, client, digest, strings.TrimSuffix(origin, "/")+path, maxAssetBytes)
			switch missing := errors.Is(err, errNotFound); {
			case err != nil && !missing:
				return c, err
			case missing && (strings.HasPrefix(name, "console/") || strings.HasPrefix(name, "sdk/")):
				c.NotServed++
			case missing || hex.EncodeToString(digest.Sum(nil)) != m[name]:
				c.Differing = append(c.Differing, path)
			default:
				c.Matching++
			}
		}
	}
	return c, nil
}

// listPaths returns the URL paths at which package web serves a file.
func listPaths(name string) []string {
	switch name {
	case "index.html":
		return []string{"/", "/m/room", "/messages", "/sign-in"}
	case "sdk/sotto.js":
		return []string{"/sdk/v1/sotto.js"}
	}
	return []string{"/" + strings.TrimSuffix(name, "index.html")}
}
