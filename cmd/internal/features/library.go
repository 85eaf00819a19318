package features

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/proxy"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/feature/recording/bucket"
	"github.com/sotto-edge/sotto/feature/recording/library"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// openLibrary serves the stored recordings to hosts and accounts, and to the other nodes of a cluster.
func (a *installation) openLibrary() (err error) {
	settings, log := a.Settings.Recording, a.Events.Activity
	cfg := library.Config{
		Keep: time.Duration(settings.KeepDays) * 24 * time.Hour, Database: a.Database, Renderer: a.renderer, Executable: run.Executable(),
		KeepTracks: time.Duration(settings.TracksKeepDays) * 24 * time.Hour,
		Accounts:   library.LoggedAccounts{Log: log, IsUnderHold: retention.IsUserHeld},
		Audit:      library.NewAudit(log), Log: a.Log, Metrics: a.Metrics, Credentials: a.Meetings.Credentials, Pins: a.Pins,
	}
	if a.Meetings.Recorder != nil {
		cfg.Directory, cfg.Available = a.locateRecordings(), a.Meetings.Recorder.Available
		cfg.ReportMissing = locateMissingList(a.DataDir).save
	}
	if settings.Bucket != "" {
		if cfg.Bucket, err = bucket.Open(settings.Bucket, settings.BucketCredentials); err != nil {
			return fmt.Errorf("recording.bucket: %w", err)
		}
		cfg.Bucket.Track(a.Dependencies, "recording.bucket")
	}
	peers := &libraryPeers{cluster: a.Cluster, routing: a.Routing}
	if a.Routing != nil {
		cfg.Node, cfg.Cluster = string(a.Routing.Links.Self()), peers
		cfg.FindNode = peers.findNode
	}
	var callers library.Callers
	if a.identity != nil {
		callers, cfg.HasAccount = a.identity.Accounts, a.identity.HasAccount
		cfg.CheckTransfer = a.identity.Accounts.CheckTransfer
		cfg.CanReadMessage = spaces.CanUserRead
	}
	if a.messaging != nil {
		cfg.DeleteTranscriptCopy = a.messaging.Calls.DeleteTranscriptCopy
	}
	a.library = library.New(cfg)
	a.AddRetentionCounter("recording.keep_days", a.library.CountBefore)
	a.AddRetentionCounter("recording.tracks_keep_days", a.library.CountBefore)
	if a.Routing != nil {
		peers.parts = proxy.NewProcedure(a.Routing.Proxy, "recording-parts", a.library.ListOwnParts)
		a.Routing.Links.Handle(library.PeerPrefix, a.library.PeerHandler())
		a.Cluster.Redundancy.AddCheck(library.NewRedundancyCheck(a.library))
	}
	a.library.MountHostAPI(a.Mux, a.Tokens.Signer, callers, a.RecordRefusals)
	a.Add(a.library.Parts)
	return nil
}

func (a *installation) locateRecordings() string {
	return datadir.Recordings(a.DataDir, a.Settings.Recording.Directory)
}

// libraryPeers implements library.Cluster.
type libraryPeers struct {
	cluster *member.Member
	routing *member.Routing
	parts   proxy.Procedure[[]string, []library.Part]
}

func (p *libraryPeers) GatherParts(ctx context.Context, rooms []string) ([]library.Part, error) {
	lists, err := member.Gather(ctx, p.routing, p.parts, rooms)
	return slices.Concat(lists...), err
}

func (p *libraryPeers) findNode(region string) string {
	for _, n := range p.routing.ListOthers() {
		if n.Region == region && n.Reachable() {
			return string(n.ID)
		}
	}
	return ""
}

func (p *libraryPeers) Transport(to string) http.RoundTripper {
	return member.NewPeerTransport(p.cluster, node.ID(to))
}
