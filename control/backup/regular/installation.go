package regular

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/internal/id"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
)

// InstallationFile is the name of the file in [Config.Dir] that holds the installation ID: a
// random value that marks the backups a Keeper may remove. Include it in manual backups, so that
// an installation restored from one inherits the ID.
const InstallationFile = "installation-id"

// installationStanza is the type of the age header stanza that carries the installation ID. The
// header can be read without a key, and age ignores stanzas of unknown types.
const installationStanza = "sotto-installation"

// maxHeaderBytes bounds how much of a file is read to find its installation ID.
const maxHeaderBytes = 1 << 20

var validInstallationID = lazyregexp.New(`^[a-z0-9]{16,64}$`)

// loadInstallationID reads or creates the installation ID and adds its file to the backups.
func (k *Keeper) loadInstallationID() error {
	file := filepath.Join(k.cfg.Dir, InstallationFile)
	text, err := os.ReadFile(file)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	k.installation = strings.TrimSpace(string(text))
	if !validInstallationID().MatchString(k.installation) {
		if err == nil {
			k.log.Warn("replacing a damaged installation ID; earlier backups will not be removed", "file", file)
		}
		k.installation = id.Secret()
		if err := atomicfile.Put(file, []byte(k.installation+"\n"), 0o600); err != nil {
			return err
		}
	}
	source := &k.cfg.Source
	name, err := filepath.Rel(source.Dir, file)
	included := func(f string) bool { return f == name || strings.HasPrefix(name, f+string(filepath.Separator)) }
	if err == nil && filepath.IsLocal(name) && !slices.ContainsFunc(source.Files, included) {
		source.Files = append(slices.Clone(source.Files), name)
	}
	return nil
}

// ownsBackup reports whether a stored backup carries this installation's ID. A file whose header
// cannot be parsed does not.
func (k *Keeper) ownsBackup(ctx context.Context, name string) (bool, error) {
	if k.foreign[name] {
		return false, nil
	}
	file, err := k.cfg.Place.Get(ctx, name)
	if err != nil {
		return false, err
	}
	installation, parsed := ReadInstallationID(file)
	owned := installation == k.installation
	if parsed && !owned { // A failed read may succeed next time.
		k.foreign[name] = true
	}
	return owned, file.Close()
}

// ReadInstallationID returns the installation ID of a backup, which is empty if it has none, and
// reports whether its header could be read. The ID is not authenticated.
func ReadInstallationID(file io.Reader) (string, bool) {
	var header headerReader
	_, _ = age.Decrypt(io.LimitReader(file, maxHeaderBytes), &header) // always fails: header has no key
	return header.installation, header.parsed
}

// taggedRecipient is an age recipient that also writes the installation ID into the header.
type taggedRecipient struct {
	recipient    age.Recipient
	installation string
}

// Wrap implements age.Recipient.
func (r taggedRecipient) Wrap(fileKey []byte) ([]*age.Stanza, error) {
	stanzas, _, err := r.WrapWithLabels(fileKey)
	return stanzas, err
}

// WrapWithLabels implements age.RecipientWithLabels, which post-quantum recipients need.
func (r taggedRecipient) WrapWithLabels(fileKey []byte) (stanzas []*age.Stanza, labels []string, err error) {
	if labelled, ok := r.recipient.(age.RecipientWithLabels); ok {
		stanzas, labels, err = labelled.WrapWithLabels(fileKey)
	} else {
		stanzas, err = r.recipient.Wrap(fileKey)
	}
	return append(stanzas, &age.Stanza{Type: installationStanza, Args: []string{r.installation}}), labels, err
}

// headerReader is an age identity that records the installation ID and decrypts nothing.
type headerReader struct {
	parsed       bool
	installation string // empty if the header has none
}

// Unwrap implements age.Identity.
func (h *headerReader) Unwrap(stanzas []*age.Stanza) ([]byte, error) {
	h.parsed = true
	for _, s := range stanzas {
		if s.Type == installationStanza && len(s.Args) == 1 {
			h.installation = s.Args[0]
		}
	}
	return nil, age.ErrIncorrectIdentity
}
