// Package lineage tells the backups of an installation from those of its restored copies.
//
// Each restore begins a [Line], and so does a machine that has returned from an image. Scheduled backups
// name it in a stanza of their age header. The header can be read without a key. Its MAC binds it to the
// payload, so a relabeled backup does not decrypt.
package lineage

import (
	"cmp"
	"encoding/json"
	"io"
	"time"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

const (
	// InstallationStanza is the type of the stanza whose argument is the installation ID.
	InstallationStanza = "sotto-installation"
	// lineStanza is the type of the stanza whose body is a Line in JSON.
	lineStanza     = "sotto-line"
	maxHeaderBytes = 1 << 20
)

var validID = lazyregexp.New(`^[a-z0-9]{0,32}$`)

// Line is the history of an installation from one restore on. The zero value is the original line.
type Line struct {
	ID     string    `json:"id,omitempty"`
	Parent string    `json:"parent,omitempty"`
	Began  time.Time `json:"began,omitzero"` // the time of the restore
	From   time.Time `json:"from,omitzero"`  // the time of the parent's last backup that this line continues
	// Standalone marks a service that runs apart from the appliance, and so has lines of its own.
	Standalone bool `json:"standalone,omitempty"`
	// Rewound marks a line that no restore began: at Began, the machine found that it had gone back to From.
	Rewound bool `json:"rewound,omitempty"`
	// Resumed is set if the machine found that late: the parent's backups from then on are its own.
	Resumed time.Time `json:"resumed,omitzero"`
}

// Begin returns a new line.
func Begin(parent string, from, now time.Time) Line {
	return Line{ID: id.Secret()[:10], Parent: parent, From: from.UTC(), Began: now.UTC().Truncate(time.Second)}
}

// FormatID returns the name by which operators know a line.
func FormatID(id string) string { return cmp.Or(id, "original") }

// AppendStanza adds the line to the stanzas of a header. The original line needs none.
func (l Line) AppendStanza(stanzas []*age.Stanza) ([]*age.Stanza, error) {
	if l == (Line{}) {
		return stanzas, nil
	}
	body, err := json.Marshal(l)
	return append(stanzas, &age.Stanza{Type: lineStanza, Body: body}), err
}

// Header is the origin of a backup.
type Header struct {
	Installation string // empty: unknown
	Line
}

// ReadHeader returns the origin of a backup, and reports whether it could be read.
func ReadHeader(file io.Reader) (Header, bool) {
	var r headerReader
	_, _ = age.Decrypt(io.LimitReader(file, maxHeaderBytes), &r) // always fails, because r has no key
	return r.header, r.valid
}

// headerReader is an age identity that records the header and decrypts nothing.
type headerReader struct {
	header Header
	valid  bool
}

// Unwrap implements age.Identity.
func (r *headerReader) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	var h Header
	for _, s := range stanzas {
		if s.Type == InstallationStanza && len(s.Args) == 1 {
			h.Installation = s.Args[0]
		} else if s.Type == lineStanza && json.Unmarshal(s.Body, &h.Line) != nil {
			return nil, age.ErrIncorrectIdentity
		}
	}
	if validID().MatchString(h.ID) && validID().MatchString(h.Parent) {
		r.header, r.valid = h, true
	}
	return nil, age.ErrIncorrectIdentity
}
