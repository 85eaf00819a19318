package dlp

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"net/url"
	"os"
	"path/filepath"
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/webhook"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/kms/dlpregistry"
)

// Limits of the configuration.
const (
	MaxProviders = 8
	MaxFileBytes = 32 << 20
)

// Provider is the configuration of one DLP provider.
type Provider = dlpregistry.Provider

// ConfigFile returns the file that lists the providers. It is in the directory of the content
// process, so that the appliance cannot choose where plaintext goes.
func ConfigFile(dir string) string { return filepath.Join(dir, "dlp.json") }

func validateProviders(providers []Provider) error {
	if len(providers) > MaxProviders {
		return fmt.Errorf("dlp: at most %d providers can be configured", MaxProviders)
	}
	for i, p := range providers {
		u, err := url.Parse(p.URL)
		switch {
		case !wire.IsLabel(p.Name):
			return fmt.Errorf("dlp: the name %q must be %s", p.Name, wire.LabelSyntax)
		case slices.ContainsFunc(providers[:i], func(other Provider) bool { return other.Name == p.Name }):
			return fmt.Errorf("dlp: two providers have the name %s", p.Name)
		case err != nil || u.Hostname() == "" || u.Scheme != "https" && (u.Scheme != "http" || !isLoopback(u.Hostname())):
			return fmt.Errorf("dlp: the URL of %s must use https, or http with a loopback address", p.Name)
		case p.FileBytes < 0 || p.FileBytes > MaxFileBytes:
			return fmt.Errorf("dlp: the file size limit of %s must be 0 to %d bytes", p.Name, MaxFileBytes)
		}
		if _, err := newEndpoint(p); err != nil {
			return fmt.Errorf("dlp: %s: %w", p.Name, err)
		}
	}
	return nil
}

func isLoopback(host string) bool {
	address, err := netip.ParseAddr(host)
	return host == "localhost" || err == nil && address.IsLoopback()
}

// LoadProviders returns the configured providers; none if there is no file.
func LoadProviders(dir string) (providers []Provider, err error) {
	text, err := os.ReadFile(ConfigFile(dir))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&providers); err != nil {
		return nil, fmt.Errorf("dlp: %s: %w", ConfigFile(dir), err)
	}
	return providers, validateProviders(providers)
}

// SetProvider adds a provider or replaces its settings, and returns its signing secret. An existing
// provider keeps its secret unless newSecret is set. A running service applies the change within
// seconds.
func SetProvider(dir string, provider Provider, newSecret bool) (secret string, err error) {
	provider.Secret = webhook.NewSecret(token.NewSeed().Key())
	err = editProviders(dir, provider.Name, func(providers []Provider, i int) ([]Provider, error) {
		if i < 0 {
			return append(providers, provider), nil
		}
		if !newSecret {
			provider.Secret = providers[i].Secret
		}
		providers[i] = provider
		return providers, nil
	})
	return provider.Secret, err
}

// RemoveProvider removes a provider.
func RemoveProvider(dir, name string) error {
	return editProviders(dir, name, func(providers []Provider, i int) ([]Provider, error) {
		if i < 0 {
			return nil, fmt.Errorf("content: no DLP provider is named %q", name)
		}
		return slices.Delete(providers, i, i+1), nil
	})
}

// editProviders stores the providers that edit returns. i is the index of the named one, or -1.
func editProviders(dir, name string, edit func(providers []Provider, i int) ([]Provider, error)) error {
	return content.AsOwner(dir, func() error {
		providers, err := LoadProviders(dir)
		if err == nil {
			providers, err = edit(providers, slices.IndexFunc(providers, func(p Provider) bool { return p.Name == name }))
		}
		if err != nil {
			return err
		}
		return saveProviders(dir, providers)
	})
}

func saveProviders(dir string, providers []Provider) error {
	if err := validateProviders(providers); err != nil {
		return err
	}
	text, err := json.MarshalIndent(providers, "", "  ")
	if err != nil {
		return err
	}
	return atomicfile.Put(ConfigFile(dir), append(text, '\n'), 0o600)
}
