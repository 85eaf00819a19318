package identitylink

import (
	"context"
	"encoding/json"
	"net/http"

	"github.com/sotto-edge/sotto/feature/cluster/member"
)

// siteStatus is the response of GET /api/v1/site.
type siteStatus struct {
	// State is "single" on a node without a region, which is never cut off. Otherwise it is "connected",
	// "cut-off", or "autonomous" if the site is cut off and has a usable device list.
	State string `json:"state"`
}

// WatchSiteLink follows the link of this node's site until the context ends. Call JoinCluster first.
func (l *Link) WatchSiteLink(ctx context.Context, peers *member.PeerServices, isCutOff func() bool) error {
	return peers.WatchSiteLink(ctx, isCutOff, l.own, l.Follower)
}

func (l *Link) serveSiteStatus(w http.ResponseWriter, _ *http.Request) {
	status := siteStatus{"cut-off"}
	switch {
	case !l.hasRegion:
		status.State = "single"
	case !l.Follower.IsCutOff():
		status.State = "connected"
	case l.Follower.ListedDevices().IsUsable():
		status.State = "autonomous"
	}
	w.Header().Set("Content-Type", "application/json")
	w.Header().Set("Cache-Control", "no-store")
	_ = json.NewEncoder(w).Encode(status) // the client may have disconnected
}
