package membership

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
	"github.com/sotto-edge/sotto/internal/auth/token"
)

// JoiningKeyFile, in a data directory, holds the seed of the node's key until its admission is saved.
const JoiningKeyFile = "joining-key"

// GetConfiguredName returns cluster.name, or else the host name.
func GetConfiguredName(cfg config.Cluster) node.ID {
	if cfg.Name != "" {
		return node.ID(cfg.Name)
	}
	host, _ := os.Hostname()
	return node.ID(host)
}

// NewCandidate describes this node and generates its key. peers are the addresses of known members, and
// floating is as in [Config].
func NewCandidate(cfg config.Cluster, peers []netip.AddrPort, floating []netip.Addr) (c join.Candidate, key pki.Key, err error) {
	key = pki.NewKey()
	c = join.Candidate{Name: GetConfiguredName(cfg), Key: key.ID(), WitnessOnly: cfg.WitnessOnly}
	if err := pki.CheckName(c.Name); err != nil {
		return c, key, fmt.Errorf("set cluster.name, because the host name cannot be used: %w", err)
	}
	c.Addr, err = findAdvertisedAddress(cfg, 0, peers, floating)
	return c, key, err
}

// Create creates a cluster whose only member is the candidate, and returns its identifier.
func Create(dir string, c join.Candidate, key pki.Key) (clusterID string, _ error) {
	ca, err := pki.NewAuthority()
	if err != nil {
		return "", err
	}
	state := roster.NewState(roster.Member{Key: c.Key, Name: c.Name, Addr: c.Addr, Admitted: time.Now().UnixMilli()})
	return ca.Pin().ClusterID(), Save(dir, ca, c.Name, key, state)
}

// RequestAdmission redeems a token. It saves the node's key in keyFile first, so that a repeated request
// is recognized as this node's. The caller removes that file after [Save].
func RequestAdmission(ctx context.Context, t join.Token, c join.Candidate, keyFile string) (join.Admission, pki.Key, error) {
	redeem := func() (join.Admission, pki.Key, error) {
		seed, err := token.LoadSeed(keyFile)
		if err != nil {
			return join.Admission{}, pki.Key{}, err
		}
		key := pki.DeriveKey(seed.Key())
		c.Key = key.ID()
		admission, err := join.Redeem(ctx, t, c)
		return admission, key, err
	}
	admission, key, err := redeem()
	if errors.Is(err, join.ErrKeyUsed) && os.Remove(keyFile) == nil {
		return redeem()
	}
	return admission, key, err
}

// Save writes a cluster directory. The node certificate comes last, because it is what makes the node a member.
func Save(dir string, ca *pki.Authority, name node.ID, key pki.Key, state roster.State) error {
	identity, err := pki.NewIdentity(ca, name, key)
	if err != nil {
		return err
	}
	if _, err := roster.Create(dir, state); err != nil {
		return err
	}
	return identity.Save(dir)
}

// Delete deletes a cluster directory, the node certificate first.
func Delete(dir string) error {
	if err := os.Remove(filepath.Join(dir, pki.NodeFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return os.RemoveAll(dir)
}
