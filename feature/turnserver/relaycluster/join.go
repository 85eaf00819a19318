package relaycluster

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/membership"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// The names of the secrets in an admission.
const (
	seedSecret        = "seed"
	certificateSecret = "certificate"
)

// readSecrets returns what a new member needs. With the same seed, relays accept each other's nonces and
// the credentials of `ctl turn credentials`.
func (c *Cluster) readSecrets(join.Candidate) (map[string]string, error) {
	seed, err := os.ReadFile(datadir.Seed(c.cfg.DataDir))
	return map[string]string{seedSecret: string(seed), certificateSecret: string(c.exposeCertificate())}, err
}

// IsMember reports whether a data directory is that of a member of the token's cluster. It returns an error
// if the relay shares another cluster with further relays. It changes nothing.
func IsMember(ctx context.Context, dataDir string, t join.Token) (bool, error) {
	dir := datadir.RelayCluster(dataDir)
	if !pki.Exists(dir) {
		return false, nil
	}
	n, err := membership.Load(dir)
	if err != nil {
		return false, nil // joining replaces the damaged files
	}
	if hasSavedRemoval(dir, n) {
		return false, nil
	}
	n.OpenOffline()
	defer n.Links.Close()
	if n.Identity.Authority().Pin() != t.Pin {
		if len(n.Members.List()) > 1 {
			return false, errors.New("this relay is a member of another cluster: run `sotto-turn setup undo` first")
		}
		return false, nil
	}
	conn, err := n.Links.DialAddr(ctx, t.Addr, "", "http")
	if refusal, ok := errors.AsType[*link.Refusal](err); ok && refusal.Reason == link.Removed {
		return false, nil
	} else if err != nil {
		return false, fmt.Errorf("cannot use the relay that issued the invitation: %w", err)
	}
	defer conn.Close()
	if conn.Peer() == n.Identity.Name() {
		return false, errors.New("this relay has issued the invitation: run `sotto-turn setup join` on the other machine")
	}
	return true, nil
}

func newCandidate(cfg config.Config, t join.Token) (join.Candidate, error) {
	candidate, _, err := membership.NewCandidate(cfg.Cluster, []netip.AddrPort{t.Addr}, hostaddr.ListLocal(cfg.TURN.ListFloating()))
	candidate.Kind = join.Relays
	return candidate, err
}

// Join redeems a token, and makes a data directory that of a member, with the cluster's seed and certificate.
// A running relay takes that up when it restarts. After a failure, Join can be repeated with another token.
func Join(ctx context.Context, cfg config.Config, dataDir string, t join.Token) error {
	candidate, err := newCandidate(cfg, t)
	if err != nil {
		return err
	}
	keyFile, dir := filepath.Join(dataDir, membership.JoiningKeyFile), datadir.RelayCluster(dataDir)
	admission, key, err := membership.RequestAdmission(ctx, t, candidate, keyFile)
	if err != nil {
		return err
	}
	ca, err := pki.ParseAuthority(admission.Authority)
	if err == nil {
		err = installSecrets(dataDir, admission.Secrets)
	}
	if err == nil {
		err = membership.Delete(dir)
	}
	if err == nil {
		err = membership.Save(dir, ca, candidate.Name, key, admission.Roster)
	}
	if err != nil {
		return fmt.Errorf("the relay was admitted, but cannot save that; join again, or run `sotto-turn ctl turn remove-relay %s` on a member: %w", candidate.Name, err)
	}
	return os.Remove(keyFile)
}

func installSecrets(dataDir string, secrets map[string]string) error {
	seed := []byte(secrets[seedSecret])
	if _, err := token.ParseSeed(bytes.TrimSpace(seed)); err != nil {
		return err
	}
	if err := errors.Join(atomicfile.Put(datadir.Seed(dataDir), seed, 0o600), os.RemoveAll(CertificateFile(dataDir))); err != nil || secrets[certificateSecret] == "" {
		return err
	}
	return saveCertificate(CertificateFile(dataDir), []byte(secrets[certificateSecret]))
}

// Leave ends the membership of a stopped relay, if it has one, and deletes the key of the cluster's certificate.
// That includes its own ACME certificate, whose key the other members have.
// It returns the relay's name if no other member could be told.
func Leave(ctx context.Context, dataDir string) (untold string, _ error) {
	dir := datadir.RelayCluster(dataDir)
	if pki.Exists(dir) {
		if err := os.RemoveAll(datadir.ACME(dataDir)); err != nil {
			return "", err
		}
	}
	if n, err := membership.Load(dir); err == nil && !hasSavedRemoval(dir, n) {
		n.OpenOffline()
		defer n.Links.Close()
		if n.Members.Resign(ctx) != nil {
			untold = string(n.Identity.Name())
		}
	}
	return untold, errors.Join(os.RemoveAll(CertificateFile(dataDir)), membership.Delete(dir))
}
