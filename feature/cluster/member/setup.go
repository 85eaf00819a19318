package member

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/dirlock"
	"github.com/sotto-edge/sotto/control/webhook"
	"github.com/sotto-edge/sotto/feature/cluster/dbclaim"
	"github.com/sotto-edge/sotto/feature/cluster/gossip"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/membership"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/storage/store/lossmarker"
	"github.com/sotto-edge/sotto/internal/system/dirowner"
)

var errNotMember = errors.New("this node is not a member of a cluster: run `sotto ctl cluster init` or `sotto ctl cluster join TOKEN`")

// Setup changes the cluster membership that a data directory holds. The caller must be the
// appliance that runs on the directory, or use [Setup.WhileStopped].
type Setup struct {
	Config  config.Config
	DataDir string
}

// WhileStopped runs work as the owner of the data directory, with the directory locked.
func (s Setup) WhileStopped(work func() error) error {
	if err := os.MkdirAll(s.DataDir, 0o700); err != nil {
		return fmt.Errorf("data directory: %w", err)
	}
	return dirowner.Run(s.DataDir, func() error {
		lock, err := dirlock.Lock(s.DataDir)
		if err != nil {
			return err
		}
		return errors.Join(work(), lock.Release())
	})
}

// MustMigrate reports whether a node that could create a cluster still has its data in SQLite.
func (s Setup) MustMigrate() bool {
	return s.Config.Store.Database != "" && !s.Config.Cluster.WitnessOnly && !pki.Exists(datadir.Cluster(s.DataDir)) &&
		datadir.HasOwnCoreDatabase(s.DataDir)
}

// Init creates a cluster with this node as its only member.
func (s Setup) Init() (change admin.MembershipChange, err error) {
	if s.Config.Cluster.WitnessOnly {
		return change, errors.New("a witness-only node cannot create a cluster: run this command on a node that serves meetings")
	}
	candidate, key, err := s.describeCandidate(nil)
	if err != nil {
		return change, err
	}
	// Create every shared secret now, so that no two nodes generate their own later.
	_, seedErr := token.LoadSeed(datadir.Seed(s.DataDir))
	_, webhookErr := token.LoadLine(datadir.WebhookSecret(s.DataDir), func() string { return webhook.NewSecret(token.NewSeed().Key()) })
	if err := errors.Join(seedErr, webhookErr); err != nil {
		return change, err
	}
	change.Node = string(candidate.Name)
	if change.Cluster, err = membership.Create(datadir.Cluster(s.DataDir), candidate, key); err == nil {
		err = forgetDeparture(datadir.Cluster(s.DataDir))
	}
	change.Notes = s.warnAboutMediaName(candidate.Name)
	return change, err
}

// Join redeems a token and installs the cluster's secrets. It keeps a copy of any that it replaces.
// After a failure it can be repeated with another token, even if the node was admitted.
func (s Setup) Join(ctx context.Context, text string) (change admin.MembershipChange, err error) {
	t, err := join.ParseToken(text)
	if err != nil {
		return change, err
	}
	candidate, _, err := s.describeCandidate([]netip.AddrPort{t.Addr})
	if err != nil {
		return change, err
	}
	if !candidate.WitnessOnly {
		if candidate.Database, err = dbclaim.Identify(ctx, s.Config.Store.Database); err != nil {
			return change, fmt.Errorf("store.database: %w", err)
		}
	}
	keyFile := filepath.Join(s.DataDir, membership.JoiningKeyFile)
	admission, key, err := membership.RequestAdmission(ctx, t, candidate, keyFile)
	if err != nil {
		return change, err
	}
	ca, err := pki.ParseAuthority(admission.Authority)
	var notes []string
	if err == nil {
		notes, err = s.installSecrets(admission.Secrets)
	}
	if err == nil && candidate.Database != "" { // the members have used it, so this node must not fill an emptied one
		err = lossmarker.Marker{Dir: s.DataDir, Store: store.Config{Database: s.Config.Store.Database}}.Write()
	}
	if err == nil {
		change, err = s.saveMembership(ca, candidate.Name, key, admission.Roster)
	}
	if err != nil {
		return change, fmt.Errorf("the node was admitted, but cannot save that; join again, or run `sotto ctl node remove %s` on a member: %w", candidate.Name, err)
	}
	if !candidate.WitnessOnly {
		notes = slices.Concat(notes, s.warnAboutMediaName(candidate.Name), s.warnAboutConnections(ctx, admission.Roster))
	}
	change.Notes = notes
	return change, os.Remove(keyFile)
}

// CheckJoin asks the issuer of a token whether it would accept the token and this node's name. It
// writes nothing, and needs neither the data directory nor the database.
func (s Setup) CheckJoin(ctx context.Context, text string) error {
	t, err := join.ParseToken(text)
	if err != nil {
		return err
	}
	candidate, _, err := membership.NewCandidate(s.Config.Cluster, []netip.AddrPort{t.Addr}, nil)
	if err != nil {
		return err
	}
	keyFile := filepath.Join(s.DataDir, membership.JoiningKeyFile)
	if _, err := os.Lstat(keyFile); err == nil {
		if err := dirowner.Run(s.DataDir, func() error {
			seed, err := token.LoadSeed(keyFile)
			if err == nil {
				candidate.Key = pki.DeriveKey(seed.Key()).ID()
			}
			return err
		}); err != nil {
			return err
		}
	}
	return join.Check(ctx, t, candidate)
}

// Leave ends the membership of a stopped node. With force it does so even if no other node can be told.
func (s Setup) Leave(ctx context.Context, force bool) (admin.MembershipChange, error) {
	dir := datadir.Cluster(s.DataDir)
	if !pki.Exists(dir) {
		return admin.MembershipChange{}, errNotMember
	}
	n, err := membership.Load(dir)
	if err != nil {
		return admin.MembershipChange{}, fmt.Errorf("%w; to leave anyway, delete %s and run `sotto ctl node remove` on a member", err, dir)
	}
	m := &Member{Node: n}
	m.OpenOffline()
	defer m.Links.Close()
	if errors.Is(m.Members.CheckPeers(ctx), gossip.ErrDuplicate) {
		note := "This data directory was a copy. The original node is running and remains a member."
		return admin.MembershipChange{Cluster: m.ClusterID(), Node: string(m.Identity.Name()), Notes: []string{note}}, os.RemoveAll(m.Dir)
	}
	return m.leave(ctx, force)
}

// IsRemoved reports whether a peer says that this node has been removed. It asks only while the node is
// stopped, because a removed node does not keep running.
func (s Setup) IsRemoved(ctx context.Context) (isRemoved bool) {
	ask := func() error {
		if m, err := membership.Load(datadir.Cluster(s.DataDir)); err == nil {
			m.OpenOffline()
			defer m.Links.Close()
			isRemoved = errors.Is(m.Members.CheckPeers(ctx), gossip.ErrRemoved)
		}
		return nil
	}
	for try := 0; s.WhileStopped(ask) != nil && try < 5; try++ { // each attempt to start holds the lock for a moment
		time.Sleep(400 * time.Millisecond)
	}
	return isRemoved
}

// leave has this node removed from the roster, and deletes its certificate and the cluster CA.
func (m *Member) leave(ctx context.Context, force bool) (admin.MembershipChange, error) {
	change := admin.MembershipChange{Cluster: m.ClusterID(), Node: string(m.Identity.Name())}
	alone := len(m.Members.List()) == 1 && !m.Roster.Removed(m.Identity.KeyID())
	m.leaving.Store(true)
	if !m.Roster.Removed(m.Identity.KeyID()) {
		if err := m.Members.Resign(ctx); err != nil && !force {
			m.leaving.Store(false)
			return change, fmt.Errorf("%w; --force leaves without telling them", err)
		} else if err != nil {
			change.Notes = append(change.Notes, fmt.Sprintf("No other node was told. Run `sotto ctl node remove %s` on one of them.", change.Node))
		}
	}
	if alone {
		change.Notes = append(change.Notes, "It was the last node, and continues as a single node.")
	} else {
		change.Notes = append(change.Notes, "Its data directory still holds the cluster's seed and tokens: delete it, unless the node will join again.")
	}
	if err := recordDeparture(m.Dir, alone); err != nil {
		return change, err
	}
	return change, membership.Delete(m.Dir)
}

// describeCandidate checks that this node can become a member, and generates its key.
func (s Setup) describeCandidate(peers []netip.AddrPort) (c join.Candidate, key pki.Key, err error) {
	if pki.Exists(datadir.Cluster(s.DataDir)) {
		return c, key, errors.New("this node is already a member of a cluster: run `sotto ctl cluster leave` first")
	}
	if err := requireSharedDatabase(s.Config); err != nil {
		return c, key, err
	}
	return membership.NewCandidate(s.Config.Cluster, peers, nil)
}

func (s Setup) saveMembership(ca *pki.Authority, name node.ID, key pki.Key, state roster.State) (admin.MembershipChange, error) {
	dir := datadir.Cluster(s.DataDir)
	err := membership.Save(dir, ca, name, key, state)
	if err == nil {
		err = forgetDeparture(dir)
	}
	return admin.MembershipChange{Cluster: ca.Pin().ClusterID(), Node: string(name)}, err
}

// sharedSecrets are the files that are the same on all nodes. The names are part of the join protocol.
var sharedSecrets = []struct {
	name    string
	path    func(dir string) string
	witness bool // a witness-only node gets it too
}{
	{"seed", datadir.Seed, false},
	{"owner-token", datadir.OwnerToken, false},
	{"webhook-secret", datadir.WebhookSecret, false},
	{"admin-token", datadir.AdminToken, true},
}

func readSharedSecrets(dir string, witnessOnly bool) (map[string]string, error) {
	secrets := map[string]string{}
	for _, s := range sharedSecrets {
		if witnessOnly && !s.witness {
			continue
		}
		text, err := os.ReadFile(s.path(dir))
		if err != nil {
			return nil, fmt.Errorf("read the cluster's %s: %w", s.name, err)
		}
		secrets[s.name] = string(text)
	}
	return secrets, nil
}

// installSecrets writes the cluster's secrets, after copying this node's own to a new directory.
func (s Setup) installSecrets(secrets map[string]string) (notes []string, err error) {
	var copies string
	var replaced []string
	for _, secret := range sharedSecrets {
		text, ok := secrets[secret.name]
		path := secret.path(s.DataDir)
		old, err := os.ReadFile(path)
		switch {
		case !ok || err == nil && string(old) == text:
			continue
		case err == nil:
			if copies == "" {
				if copies, err = os.MkdirTemp(s.DataDir, datadir.BeforeJoinPrefix); err != nil {
					return nil, err
				}
			}
			replaced = append(replaced, secret.name)
			err = errors.Join(atomicfile.Put(filepath.Join(copies, secret.name), old, 0o600), atomicfile.Sync(s.DataDir))
		case errors.Is(err, fs.ErrNotExist):
			err = atomicfile.Folder(filepath.Dir(path))
		}
		if err == nil {
			err = atomicfile.Put(path, []byte(text), 0o600)
		}
		if err != nil {
			return nil, err
		}
	}
	if copies != "" {
		notes = append(notes, fmt.Sprintf("The cluster's secrets replaced this node's own (%s), so the links and tokens that it issued no longer work. Copies are in %s.",
			strings.Join(replaced, ", "), copies))
	}
	sqlite := datadir.CoreDatabase(s.DataDir)
	if _, err := os.Stat(sqlite); err == nil {
		notes = append(notes, fmt.Sprintf("The rooms in %s are not part of the cluster. The file was not changed.", sqlite))
	}
	return notes, nil
}
