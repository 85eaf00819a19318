package dlp

import (
	"context"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"sync/atomic"

	"github.com/sotto-edge/sotto/control/webhook"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/kms/dlpregistry"
)

// maxURLBytes lets an audit record hold the URL.
const maxURLBytes = 512

// PrepareProvider is dlpregistry.Registry.Prepare.
func PrepareProvider(added Provider, existing []Provider) (Provider, error) {
	// User information would disguise the host from the approving officer.
	if u, err := url.Parse(added.URL); err == nil && u.User != nil || len(added.URL) > maxURLBytes {
		return added, fmt.Errorf("dlp: the URL must have no user name, and at most %d bytes", maxURLBytes)
	}
	added.Secret = webhook.NewSecret(token.NewSeed().Key())
	return added, validateProviders(append(existing, added))
}

// approvedProviders is the KMS's last list of providers. It is safe for concurrent use.
type approvedProviders struct{ list atomic.Pointer[[]Provider] }

func (a *approvedProviders) fetchProviders(ctx context.Context, keys *content.Keys) error {
	output, err := keys.RunCommand(ctx, dlpregistry.FetchCommand)
	if err != nil {
		return err
	}
	var providers []Provider
	if err = json.Unmarshal([]byte(output), &providers); err == nil {
		a.list.Store(&providers)
	}
	return err
}

// mergeWithFile returns all providers. The file takes precedence for a name.
func (a *approvedProviders) mergeWithFile(dir string) ([]Provider, error) {
	providers, err := LoadProviders(dir)
	if approved := a.list.Load(); approved != nil {
		for _, p := range *approved {
			if !slices.ContainsFunc(providers, func(other Provider) bool { return other.Name == p.Name }) {
				providers = append(providers, p)
			}
		}
	}
	return providers, err
}
