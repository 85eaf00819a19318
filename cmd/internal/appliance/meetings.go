package appliance

import (
	"context"

	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/meetings"
	inplace "github.com/sotto-edge/sotto/feature/operations/upgrade"
	"github.com/sotto-edge/sotto/feature/turnserver"
	"github.com/sotto-edge/sotto/feature/turnserver/meetingrelay"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// openMeetings opens routing, the media plane, TURN and replication.
func (a *Appliance) openMeetings(context.Context) (err error) {
	c, public := a.State, hostaddr.ResumePublic(a.Settings.Media.PublicAddresses, datadir.PublicAddresses(a.DataDir), a.Log)
	a.Closers.AddFunc(public.Close)
	a.public = public
	a.addAddressCheck(public)
	if a.turn, err = turnserver.Open(turnserver.Config{
		Settings: a.Settings, Seed: c.Seed, DataDir: a.DataDir, Public: public, Sockets: &a.Options.Process.Sockets, Budget: a.ingress.Budget, Health: a.Health, Log: a.Log, Metrics: a.Metrics,
	}); err != nil {
		return err
	}
	a.relay = &meetingrelay.Link{Server: a.turn, Public: public}
	cfg := meetings.Config{
		Edition: a.Options.Edition, Settings: a.Settings, DataDir: a.DataDir, URL: a.HTTPS.URL, Seed: c.Seed, Tokens: c.Tokens, Rooms: c.Rooms, Database: c.Database,
		HTTPS: a.HTTPS.Mux, PublicHTTPSPort: a.HTTPS.publicPort, Certificate: a.HTTPS.Certificate, Public: public, Sockets: &a.Options.Process.Sockets,
		Grants: a.Access, ICE: a.relay, Accounts: a.Accounts, Events: c.Events, Activity: c.Events.Activity, Log: a.Log, Metrics: a.Metrics,
	}
	cfg.Webhooks = c.applicationWebhooks
	cfg.KeepsHistory = func() bool { return a.settings.Current().History.KeepDays > 0 }
	a.Add(cfg.Webhooks.Attach(a.Access))
	routing := member.RoutingConfig{Settings: a.Settings, Pins: a.Pins, Database: c.Database, Rooms: c.Rooms, RoomIDs: c.RoomIDs, Tokens: c.Tokens, Copies: c.Copies}
	routing.RefreshGrants = a.Access.Refresh
	if a.Identity != nil {
		routing.Accounts = a.Identity.Follower
	}
	if a.Cluster != nil {
		a.Routing = a.Cluster.OpenRouting(routing)
		a.Add(a.Routing.Parts)
		cfg.Routing, cfg.ICE = a.Routing, a.relay.JoinCluster(a.Routing)
	}
	if err := a.features.ConfigureMeetings(&cfg); err != nil {
		return err
	}
	if a.Meetings, err = meetings.Open(cfg); err != nil {
		return err
	}
	a.mediaPort = a.relay.AttachNode(a.Meetings.Node)
	a.Pins.Attach(a.Meetings.Service)
	a.Add(a.Meetings.Parts)

	if err := a.openTURN(); err != nil {
		return err
	}
	a.Closers.Add(a.Meetings.EndSessions) // while TURN can still reach the clients
	if a.Cluster != nil {
		a.Meetings.MediaPlane.Relay = a.turn
		return a.Cluster.Replicate(&a.Meetings.MediaPlane, c.Events.Activity)
	}
	return nil
}

func (a *Appliance) openTURN() error {
	if !a.Settings.TURN.Enabled {
		return nil
	}
	a.Closers.Add(a.turn.Close)
	a.Closers.Add(a.Events.WatchTURN(a.turn.Stats))
	if a.IsSuccessor() { // the predecessor still has the UDP ports and the kernel hooks
		return turnserver.CheckEngine(a.Settings.TURN)
	}
	return a.startTURN(0, 0)
}

func (a *Appliance) startTURN(plainPort, securePort uint16) error {
	return a.turn.Start(turnserver.Attachment{
		Certificate: a.HTTPS.Certificate, HTTPS: a.HTTPS.Mux, PublicHTTPSPort: a.HTTPS.publicPort, Media: a.mediaPort,
		Allocated: a.Meetings.NoteAllocation, PlainPort: plainPort, SecurePort: securePort, IsUpgrade: a.IsSuccessor(),
	})
}

// openUpgrader lets this process hand its meetings to a successor, or take those of its predecessor.
func (a *Appliance) openUpgrader() {
	a.upgrader = inplace.Open(a.Group.Context(), inplace.Config{
		Process: a.Options.Process, Lock: a.lock, Settings: a.Settings, Version: a.Options.Version, Node: member.GetNodeName(a.Cluster, a.Settings.Cluster),
		Plane: &a.Meetings.MediaPlane, Media: a.Meetings.Media, Relay: a.turn, Cluster: a.Cluster, Services: a.Services,
		StartRelay: a.startTURN, Announce: a.announce, AnnounceRestart: a.features.AnnounceRestart,
		StopExclusive: a.Exclusive.Stop, StartExclusive: a.startExclusive, SetServing: a.Events.SetServing, Exit: a.exit,
		Activity: a.Events.Activity, Log: a.Log,
	})
	a.Add(a.upgrader.Parts)
}
