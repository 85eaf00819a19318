package localclient

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

const maxProfileBytes = 1 << 20

// Profile is what sotto-client remembers about one port. A port serves one appliance, because the
// browser would present what it has stored for one to the next.
type Profile struct {
	Appliance string   `json:"appliance"`     // an origin; empty in a new profile
	Pins      []string `json:"pins"`          // of the appliance's key, or of CAs
	CAs       [][]byte `json:"cas,omitempty"` // DER certificates of private CAs

	IdentityPins []string `json:"identityPins,omitempty"`

	path string
}

// LoadProfile reads the profile of a port from a directory, or returns a new one.
func LoadProfile(dir string, port int) (*Profile, error) {
	p := &Profile{path: filepath.Join(dir, fmt.Sprintf("port-%d.json", port))}
	text, err := atomicfile.Read(p.path, maxProfileBytes)
	if err == nil {
		err = json.Unmarshal(text, p)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("read %s: %w", p.path, err)
	}
	return p, nil
}

// Path returns the profile's file.
func (p *Profile) Path() string { return p.path }

// Save stores the profile.
func (p *Profile) Save() error {
	text, err := json.MarshalIndent(p, "", "  ")
	if err != nil {
		return err
	}
	if err := atomicfile.Folder(filepath.Dir(p.path)); err != nil {
		return err
	}
	return atomicfile.Put(p.path, append(text, '\n'), 0o600)
}

// ParseLink splits the appliance's address, or a link to one of its pages, into the origin as
// browsers write it and the rest. The rest begins with one slash.
func ParseLink(link string) (origin url.URL, rest string, _ error) {
	if link = strings.TrimSpace(link); !strings.Contains(link, "://") {
		link = "https://" + link
	}
	u, err := url.Parse(link)
	if err != nil || u.Scheme != "https" || u.Hostname() == "" || u.User != nil {
		return origin, "", errors.New("want the appliance's address or a link to it, such as https://meet.example.org")
	}
	origin = url.URL{Scheme: "https", Host: strings.TrimSuffix(strings.TrimSuffix(strings.ToLower(u.Host), ":443"), ":")}
	u.Scheme, u.Host, u.Path, u.RawPath = "", "", "/"+strings.TrimLeft(u.Path, "/"), ""
	return origin, u.String(), nil
}
