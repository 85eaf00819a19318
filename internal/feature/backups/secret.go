package backups

import (
	"bytes"
	"fmt"
	"os"
	"strings"

	"filippo.io/age"
)

// Secret names the file with the passphrase or the age keys of a backup. One of the two is set.
type Secret struct {
	PassphraseFile string
	KeyFile        string
}

func (s Secret) passphrase() (string, error) {
	text, err := os.ReadFile(s.PassphraseFile)
	if err != nil {
		return "", err
	}
	line, _, _ := strings.Cut(string(text), "\n")
	line = strings.TrimRight(line, "\r")
	if len([]rune(line)) < 12 {
		return "", fmt.Errorf("%s: the passphrase must have at least 12 characters", s.PassphraseFile)
	}
	return line, nil
}

func (s Secret) recipients() ([]age.Recipient, error) {
	if s.KeyFile == "" {
		text, err := s.passphrase()
		if err != nil {
			return nil, err
		}
		r, err := age.NewScryptRecipient(text)
		return []age.Recipient{r}, err
	}
	text, err := os.ReadFile(s.KeyFile)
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
		switch i := i.(type) {
		case *age.X25519Identity:
			out = append(out, i.Recipient())
		case *age.HybridIdentity:
			out = append(out, i.Recipient())
		default:
			return nil, fmt.Errorf("%s: key type %T has no public key", s.KeyFile, i)
		}
	}
	return out, nil
}

func (s Secret) identities() ([]age.Identity, error) {
	if s.KeyFile == "" {
		text, err := s.passphrase()
		if err != nil {
			return nil, err
		}
		i, err := age.NewScryptIdentity(text)
		return []age.Identity{i}, err
	}
	text, err := os.ReadFile(s.KeyFile)
	if err != nil {
		return nil, err
	}
	identities, err := age.ParseIdentities(bytes.NewReader(text))
	if err != nil {
		return nil, fmt.Errorf("%s: restoring requires the private keys: %w", s.KeyFile, err)
	}
	return identities, nil
}
