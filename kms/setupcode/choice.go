package setupcode

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
)

// ChoiceLifetime covers the restart after which the chosen services publish their keys.
const ChoiceLifetime = 10 * time.Minute

// choice is the types of service that the first officer has chosen, and has yet to enable.
type choice struct {
	User    string            `json:"user"`
	Domain  string            `json:"domain"`
	Device  string            `json:"device"`
	Types   []keyring.Service `json:"types"`
	Expires time.Time         `json:"expires"`
}

func (v Verifier) locateChoice() string { return filepath.Join(v.Dir, "setup-choice.json") }

// SaveChoice replaces the chosen types. The caller must have authenticated as the first officer.
func (v Verifier) SaveChoice(caller wire.Caller, types []keyring.Service, now time.Time) error {
	if v.Dir == "" || caller.Device == "" {
		return nil
	}
	return v.writeChoice(choice{caller.User, caller.Domain, caller.Device, types, now.Add(ChoiceLifetime)})
}

// ListChosen returns the remaining types, if the caller has chosen them on this device.
func (v Verifier) ListChosen(caller wire.Caller) ([]keyring.Service, error) {
	c, err := v.readChoice()
	if c.User != caller.User || c.Domain != caller.Domain || c.Device != caller.Device || caller.Peer != "" {
		return nil, err
	}
	return c.Types, err
}

// RemoveChosen ends the choice of one type, whoever has enabled it.
func (v Verifier) RemoveChosen(kind keyring.Service) error {
	c, err := v.readChoice()
	if !slices.Contains(c.Types, kind) {
		return err
	}
	c.Types = slices.DeleteFunc(c.Types, func(s keyring.Service) bool { return s == kind })
	return v.writeChoice(c)
}

// readChoice returns the zero value if no choice is valid.
func (v Verifier) readChoice() (c choice, _ error) {
	if v.Dir == "" {
		return c, nil
	}
	text, err := atomicfile.Read(v.locateChoice(), 4<<10)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return c, fmt.Errorf("read the services chosen at setup: %w", err)
	}
	if json.Unmarshal(text, &c) != nil || time.Now().After(c.Expires) {
		return choice{}, nil
	}
	return c, nil
}

func (v Verifier) writeChoice(c choice) error {
	text, err := json.Marshal(c)
	if err != nil {
		return err
	}
	return atomicfile.Put(v.locateChoice(), text, 0o600)
}
