package store

import (
	"context"
	"encoding/hex"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	db "github.com/sotto-edge/sotto/internal/storage/store"
)

// maxAutonomy is the largest value of cluster.autonomy_hours.
const maxAutonomy = 720 * time.Hour

// newOwner returns a Lease.Owner. That of a gateway at an autonomous site ends with the site.
func newOwner(cfg Config) string {
	if cfg.Autonomy <= 0 {
		return id.New("gw_")
	}
	return id.New("gw_") + "@" + hex.EncodeToString([]byte(cfg.Site))
}

func parseSite(owner string) string {
	_, site, _ := strings.Cut(owner, "@")
	return site
}

// MayBeCutOff reports whether the owner of an expired lease may still carry its calls, at another site.
func (t *PeerTable) MayBeCutOff(l Lease) bool {
	site := parseSite(l.Owner)
	return site != "" && site != parseSite(t.owner) && l.State != LeaseReleased && time.Since(l.RenewedAt) < maxAutonomy
}

// HasEnded reports whether a call has a CDR, so that no other gateway carries it.
func (t *PeerTable) HasEnded(ctx context.Context, call string) bool {
	return t.db.View(ctx, func(tx *db.Tx) error { return tx.One(selectCDRBody, []any{call}, new(string)) }) == nil
}

// FindFormer returns the Peer.Owner by which the others know a gateway that has started from its local copy.
func (t *PeerTable) FindFormer() string { return t.former }

// ListSite returns the last known other gateways of an autonomous site.
func (t *PeerTable) ListSite() []Peer {
	if peers := t.site.Load(); peers != nil {
		return *peers
	}
	return nil
}

func (t *PeerTable) rememberSite(peers []Peer) {
	if site := parseSite(t.owner); site != "" {
		peers = slices.DeleteFunc(slices.Clone(peers), func(p Peer) bool { return p.Owner == t.owner || parseSite(p.Owner) != site })
		slices.SortFunc(peers, func(a, b Peer) int { return strings.Compare(a.Owner, b.Owner) })
		t.site.Store(&peers)
	}
}

func (p Peer) isEqual(other Peer) bool {
	return p.Owner == other.Owner && slices.Equal(p.URIs, other.URIs)
}
