package backups

import (
	"bytes"
	"errors"
	"fmt"
	"io"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/internal/format/recoverykit"
	"github.com/sotto-edge/sotto/internal/format/textfile"
	"github.com/sotto-edge/sotto/internal/system/mount"
)

const maxKeyFileBytes = 16 << 20

// Secret names the file with the passphrase or the age keys of a backup. One of the two is set.
type Secret struct {
	PassphraseFile string
	KeyFile        string
}

// readKeys returns the text of the key file, or the backup key if that file is a recovery kit.
func (s Secret) readKeys() ([]byte, error) {
	return readOrExtract(s.KeyFile, func(kit recoverykit.Kit) string { return kit.BackupKey })
}

// readSecretFile returns the content of a file, or of standard input for the name "-".
func readSecretFile(name string) ([]byte, error) {
	if name != "-" { // a restore reads the seal key long after its flags were checked
		if err := mount.Probe(name, mount.LongWait); err != nil {
			return nil, err
		}
	}
	file, err := recoverykit.Open(name)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	return io.ReadAll(io.LimitReader(file, maxKeyFileBytes))
}

// readOrExtract returns the text of a file or, if it is a recovery kit, one of its fields.
func readOrExtract(name string, field func(recoverykit.Kit) string) ([]byte, error) {
	text, err := readSecretFile(name)
	if err != nil {
		return nil, err
	}
	kit, err := recoverykit.Parse(text)
	if errors.Is(err, recoverykit.ErrNotKit) {
		return textfile.Decode(text), nil
	} else if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return []byte(field(kit)), nil
}

func deriveRecipient(identity age.Identity) (age.Recipient, error) {
	switch i := identity.(type) {
	case *age.X25519Identity:
		return i.Recipient(), nil
	case *age.HybridIdentity:
		return i.Recipient(), nil
	}
	return nil, fmt.Errorf("key type %T has no public key", identity)
}

func (s Secret) recipients() ([]age.Recipient, error) {
	if s.KeyFile == "" {
		r, err := readPassphraseRecipient(s.PassphraseFile)
		return []age.Recipient{r}, err
	}
	text, err := s.readKeys()
	if err != nil {
		return nil, err
	}
	if recipients, err := age.ParseRecipients(bytes.NewReader(text)); err == nil {
		return recipients, nil
	}
	identities, err := age.ParseIdentities(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("%s: contains neither public nor private age keys: %w", s.KeyFile, err)
	}
	var out []age.Recipient
	for _, i := range identities {
		recipient, err := deriveRecipient(i)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", s.KeyFile, err)
		}
		out = append(out, recipient)
	}
	return out, nil
}

func (s Secret) identities() ([]age.Identity, error) {
	if s.KeyFile == "" {
		i, err := readPassphraseIdentity(s.PassphraseFile)
		return []age.Identity{i}, err
	}
	text, err := s.readKeys()
	if err != nil {
		return nil, err
	}
	identities, err := age.ParseIdentities(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("%s: restoring requires the private keys: %w", s.KeyFile, err)
	}
	return identities, nil
}
