package content

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/auth/confirmation"
	"github.com/sotto-edge/sotto/internal/auth/servicekey"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/run"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
)

// locateCandidate returns the file with the key that a service will use once officers approve it.
func locateCandidate(dir, service string) string { return filepath.Join(dir, service+".candidate") }

// promoteCandidate makes the candidate, if there is one, the key of a service that has none.
func promoteCandidate(dir, service string) error {
	switch err := os.Link(locateCandidate(dir, service), KeyFile(dir, service)); {
	case errors.Is(err, fs.ErrExist), errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	return errors.Join(os.Remove(locateCandidate(dir, service)), atomicfile.Sync(dir))
}

// offerServices publishes a key for each service, and starts using it when the KMS has approved it.
func (h *host) offerServices(group *run.Group) {
	var keys []servicekey.Key
	services := map[string]string{} // by account name
	for _, d := range h.cfg.Services {
		file := KeyFile(h.cfg.Dir, d.Name)
		if _, err := os.Stat(file); err != nil {
			file = locateCandidate(h.cfg.Dir, d.Name)
		}
		seed, err := secretfile.LoadSeed(file)
		if err != nil {
			h.cfg.Log.Warn("cannot load the key of a service", "service", d.Name, "err", err)
			continue
		}
		key := token.NewSigner(seed).Public()
		account := AccountName(d.Name, key)
		keys, services[account] = append(keys, servicekey.Key{Name: account, Type: string(d.Type), Key: key}), d.Name
	}
	if err := servicekey.Write(h.cfg.Dir, keys...); err != nil {
		h.cfg.Log.Warn("cannot publish the services' keys for approval in the console", "err", err)
	}
	group.Go("approvals", func(ctx context.Context) error { return h.followApprovals(ctx, services) })
}

func (h *host) followApprovals(ctx context.Context, services map[string]string) error {
	var known []string
	for run.Sleep(ctx, consentInterval) {
		approved, err := contentlink.ListApproved.Call(ctx, h, struct{}{})
		if err != nil {
			continue // readiness reports a missing appliance or KMS
		}
		for account, service := range services {
			if !slices.Contains(approved, account) || slices.Contains(known, account) {
				continue
			}
			if err := errors.Join(promoteCandidate(h.cfg.Dir, service), touchKey(h.cfg.Dir, service)); err != nil {
				h.cfg.Log.Error("cannot activate the key of an approved service", "service", service, "err", err)
			}
		}
		known = approved
	}
	return nil
}

// RunCommand runs a KMS command as the service's account, and returns its output as JSON text.
func (k *Keys) RunCommand(ctx context.Context, name string) (string, error) {
	return k.kms.RunCommand(ctx, kmswire.Command{Name: name, Token: kmswire.NewBearer(confirmation.NoBearer)})
}
