package identitylink

import (
	"net/http"

	"github.com/sotto-edge/sotto/control/supervisor"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/identity/branding"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
)

// JoinCluster shares the identity service with the other nodes, and lets theirs stand in for it.
// Call it before serving.
func (l *Link) JoinCluster(peers *member.PeerServices, probe *supervisor.Probe) {
	l.Replays = peers.Replays
	l.Accounts.ShareReplayCache(l.Replays)
	own := peers.ShareChannel(l.Relay, "identity", l.Domain, l.Dial, probe)
	l.own = own
	if l.Dial == nil { // the documents of a remote service come through the channel
		return
	}
	peers.ShareIdentityDocuments(own, map[string]http.Handler{
		PeerRootsPath:    http.HandlerFunc(l.ServeLocalTrustRoots),
		issuer.AboutPath: l.Admin, issuer.GroupsPath: l.Admin, issuer.NewsPath: l.Admin, issuer.GroupMembersPath: l.Admin,
		issuer.StatusPath: l.Admin, issuer.LookupPath: l.Admin, issuer.PhotosPath: l.Admin, branding.Path: l.Admin,
		issuer.DevicesPath: l.Admin,
	})
	l.Admin, l.SCIM = peers.ShareHandler("identity", own, l.Admin), peers.ShareHandler("scim", own, l.SCIM)
	l.Peers, l.Feed.Transport = peers, peers.AddFallback(own, l.Feed.Transport)
}
