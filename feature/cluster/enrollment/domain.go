package enrollment

import (
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/url"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const certificateKeyFile = "certificate-key.pem"

// findPreviousDomain returns the domain of the instance's self-signed certificate if it is not the
// configured one. A node that must join the service gets its certificate from the bundle instead.
func findPreviousDomain(in Instance) string {
	chain, err := certfile.LoadUntrusted(filepath.Join(in.Dir, certificateFile))
	if err != nil || in.ExternalCertificate || in.Role == JoinedNode {
		return ""
	}
	if c, err := x509.ParseCertificate(chain[0]); err == nil && len(c.DNSNames) == 1 && c.DNSNames[0] != in.Domain {
		return c.DNSNames[0]
	}
	return ""
}

// CheckDomain returns an error with the remedy if the domain differs from that of an earlier start
// and accounts or keys depend on the earlier one. It changes nothing.
func (in Instance) CheckDomain(ctx context.Context) error {
	previous := findPreviousDomain(in)
	if previous == "" {
		return nil
	}
	return withExistingStore(ctx, in, func(s *store.Store) error {
		n, err := in.Schema.CountItems(ctx, s, previous)
		if err != nil || n == 0 {
			return err
		}
		setting, data := fmt.Sprintf("set %s.domain = %q", in.Service, previous), "move "+in.Dir+" away"
		if !in.Supervised {
			setting = "start it with -domain " + previous
		}
		if store.Remote(in.Database) {
			data += " and use an empty database"
		}
		return refusef("%s has %s (%d) of %s, which cannot be moved to %s: %s; or, to start without them, stop the server and %s",
			in.title(), in.Schema.Items, n, previous, in.Domain, setting, data)
	})
}

// withExistingStore calls work with the database, unless the service has no tables yet.
func withExistingStore(ctx context.Context, in Instance, work func(*store.Store) error) error {
	var db database
	var err error
	if cfg := in.storeConfig(in.Database); store.Remote(in.Database) {
		db, err = in.inspectDatabase(ctx)
	} else if fileExists(cfg.Database) {
		db.Store, err = store.Inspect(ctx, cfg)
	}
	if err != nil || db.Store == nil {
		return err
	}
	if !db.empty {
		err = work(db.Store)
	}
	return errors.Join(err, db.Close())
}

// adoptDomain moves an instance without accounts or keys to the configured domain. The certificate
// of the previous domain is kept under another name, and is used again if the change is reverted.
func (in Instance) adoptDomain(ctx context.Context, log *slog.Logger) (err error) {
	previous := findPreviousDomain(in)
	if previous == "" {
		return nil
	}
	lock, err := dirlock.Lock(in.Dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, lock.Release()) }()
	if err := in.CheckDomain(ctx); err != nil {
		return err
	}
	if release := in.Schema.ReleaseDomain; release != nil {
		if err := withExistingStore(ctx, in, func(s *store.Store) error { return release(ctx, s, previous) }); err != nil {
			return err
		}
	}
	// The certificate leaves first and returns last: without it, the next start generates a new pair.
	cert, key := filepath.Join(in.Dir, certificateFile), filepath.Join(in.Dir, certificateKeyFile)
	from, to := "."+url.PathEscape(previous), "."+url.PathEscape(in.Domain)
	renames := [][2]string{{cert, cert + from}, {key, key + from}}
	if fileExists(cert+to) && fileExists(key+to) {
		renames = append(renames, [2]string{key + to, key}, [2]string{cert + to, cert})
	}
	for _, r := range renames {
		if err := os.Rename(r[0], r[1]); err != nil {
			return err
		}
	}
	log.Warn("domain changed; the certificate is replaced, and the settings of the previous domain no longer apply", "from", previous, "to", in.Domain)
	return nil
}
