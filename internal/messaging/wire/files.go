package wire

import (
	"errors"
	"fmt"
	"net/netip"
	"regexp"
	"slices"
)

// Limits and sizes of files (docs/reference/messaging-api.md#files).
const (
	MaxFileBytes  = 2 << 30 // plaintext
	MaxFiles      = 10      // of a message; each may have a preview, which is a further upload
	ChunkBytes    = 4 << 20 // plaintext of every chunk but the last
	ChunkOverhead = 12 + 16 // nonce and tag
)

var fileSyntax = regexp.MustCompile(`^[0-9a-f]{32}$`)

// IsFileID reports whether s is 16 bytes in lower-case hexadecimal.
func IsFileID(s string) bool { return fileSyntax.MatchString(s) }

// CountChunks returns the number of chunks of a file. An empty file has one.
func CountChunks(size int64) int64 { return max(1, (size+ChunkBytes-1)/ChunkBytes) }

// ChunkSize returns the plaintext size of one chunk of a file.
func ChunkSize(size, index int64) int64 { return min(ChunkBytes, size-index*ChunkBytes) }

// NewUpload starts an upload.
type NewUpload struct {
	Size int64 `json:"size" minimum:"0" doc:"Bytes of plaintext."`
}

// Upload is the state of an upload.
type Upload struct {
	Chunks   int64 `json:"chunks" doc:"Number of chunks of the file."`
	Received int64 `json:"received" doc:"Number of chunks that are stored, which is the index of the next one."`
}

// Client types that a FileRule can name.
const (
	ClientBrowser = "browser" // on a desktop system
	ClientMobile  = "mobile"  // a browser or an application on a phone or a tablet
	ClientApp     = "app"     // any other program that a user has signed in to
	ClientBot     = "bot"     // a service account
)

// FilePolicy restricts the transfer of files. The zero value allows all.
type FilePolicy struct {
	Upload   FileRule `json:"upload,omitzero"`
	Download FileRule `json:"download,omitzero"`
}

// FileRule allows a request that matches each list that is not empty.
type FileRule struct {
	Deny     bool     `json:"deny,omitempty" doc:"Refuse all requests."`
	Clients  []string `json:"clients,omitempty" maxItems:"4" doc:"Allowed client types: browser, mobile, app, bot. Empty: all."`
	Networks []string `json:"networks,omitempty" maxItems:"200" doc:"Allowed networks in CIDR notation. Empty: all."`
	Groups   []string `json:"groups,omitempty" maxItems:"200" doc:"IDs of the allowed groups. Empty: all accounts."`
}

// Validate returns an error that names the first invalid entry.
func (p FilePolicy) Validate() error {
	if err := p.Upload.validate(); err != nil {
		return fmt.Errorf("upload: %w", err)
	}
	if err := p.Download.validate(); err != nil {
		return fmt.Errorf("download: %w", err)
	}
	return nil
}

func (r FileRule) validate() error {
	for _, client := range r.Clients {
		if !slices.Contains([]string{ClientBrowser, ClientMobile, ClientApp, ClientBot}, client) {
			return fmt.Errorf("client type %q: want browser, mobile, app or bot", client)
		}
	}
	for _, network := range r.Networks {
		if prefix, err := netip.ParsePrefix(network); err != nil || prefix.Addr().Is4In6() {
			return fmt.Errorf("network %q: want CIDR notation, such as 192.0.2.0/24", network)
		}
	}
	if slices.Contains(r.Groups, "") {
		return errors.New("a group ID is empty")
	}
	return nil
}
