package gateway

import (
	"encoding/json"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// newOfflineGateway returns a gateway without sockets, settings or an appliance.
func newOfflineGateway(t *testing.T) *Gateway {
	t.Helper()
	s := must.Get(store.Open(t.Context(), store.Config{Database: filepath.Join(t.TempDir(), "sip.db"), Key: [32]byte{1}, Retention: time.Hour}))(t)
	t.Cleanup(func() { must.Succeed(t, s.Close()) })
	log := slog.New(slog.DiscardHandler)
	return &Gateway{
		cfg: Config{Store: s, Link: &phonelink.Link{}}, log: log, failover: &failover{}, trunks: newTrunkSet(s.Snapshot(), nil, log),
	}
}

func TestUnassignedExtensionGetsNoCodePrompt(t *testing.T) {
	const codePrompt = 503 // without an appliance
	g := newOfflineGateway(t)
	carrier := &store.Trunk{Name: "carrier"}
	pbx := &store.Trunk{Name: "pbx", Register: true, Username: "800", TrunkBehavior: store.TrunkBehavior{PBX: true}}
	for _, tt := range []struct {
		trunk             *store.Trunk
		target, to, route string
		want              int
	}{
		{pbx, "399", "399", "", 404},
		{pbx, "800", "399", "", 404},
		{pbx, "301", "301", "", 0},
		{pbx, "800", "301", "", 0},
		{pbx, "800", "800", "", codePrompt},
		{pbx, keypadUser, "8000", "", codePrompt},
		{pbx, "+16502530000", "+16502530000", "", codePrompt},
		{pbx, "399", "399", "399", codePrompt},
		{pbx, "399", "399", "*", codePrompt},
		{pbx, "911", "911", "", 403},
		{carrier, "399", "399", "", codePrompt},
	} {
		in := &incoming{
			g: g, Invite: &ua.Invite{Target: ua.Identity{User: tt.target}, To: ua.Identity{User: tt.to}},
			settings: &store.Snapshot{Extensions: []store.Extension{{Extension: "301"}}}, party: party{trunk: tt.trunk},
		}
		if tt.route != "" {
			in.settings.Routes = []store.Route{{Direction: store.Inbound, Number: tt.route}}
		}
		status := 0
		if _, rejection := in.routeCall(); rejection != nil {
			status = rejection.Status
		}
		if status != tt.want {
			t.Errorf("%s calls %s (To %s, route %q): status %d, want %d", tt.trunk.Name, tt.target, tt.to, tt.route, status, tt.want)
		}
	}
}

func TestNameOfPBXCaller(t *testing.T) {
	g := newOfflineGateway(t)
	carrier, pbx := &store.Trunk{Name: "carrier"}, &store.Trunk{Name: "pbx", TrunkBehavior: store.TrunkBehavior{PBX: true}}
	receive := func(trunk *store.Trunk, number string, invite *ua.Invite) *call {
		c := g.newCall(store.CDR{From: number})
		(&incoming{Invite: invite, party: party{trunk: trunk}}).nameCaller(c)
		return c
	}
	for _, tt := range []struct {
		trunk              *store.Trunk
		number, name, want string
	}{
		{pbx, "2001", "Alexandria Featherstonehaugh", "Alexandria Featherstonehaugh"},
		{pbx, "200100", "山田\u3000太郎", "山田 太郎"},
		{pbx, "2001", "A\u202e\u200e\ufffdnn", "Ann"},
		{pbx, "2001", "\u3164", "2001"},
		{pbx, "2001", "", "2001"},
		{pbx, "2001", "Mobile 415-555-0123", "2001"},
		{pbx, "+14155550123", "Pat Outside", "•••• 0123"},
		{carrier, "2001", "Ann", "2001"},
		{nil, "2001", "Ann", "2001"},
	} {
		from := ua.Identity{User: tt.number, Name: tt.name}
		if got := receive(tt.trunk, tt.number, &ua.Invite{From: from}).pair.describeParty().Name; got != tt.want {
			t.Errorf("%+v is listed as %q, want %q", from, got, tt.want)
		}
	}

	ann := ua.Identity{User: "2001", Name: "Ann"}
	if got := receive(pbx, "2001", &ua.Invite{From: ann, Asserted: ann, Private: true}).pair.describeParty().Name; got != "Anonymous" {
		t.Errorf("a caller who asks for privacy is listed as %q", got)
	}
	c := receive(pbx, "2001", &ua.Invite{From: ua.Identity{User: "2001", Name: "The CEO"}, Asserted: ann})
	for _, step := range []struct {
		asserted ua.Identity
		want     string
	}{
		{ua.Identity{User: "2001"}, "Ann"},
		{ua.Identity{User: "2002"}, "2002"},
		{ua.Identity{User: "2002", Name: "Ben"}, "Ben"},
		{ua.Identity{User: "+14155550123", Name: "Pat Outside"}, "•••• 0123"},
		{ua.Identity{}, "Anonymous"},
	} {
		if c.followIdentity(step.asserted); c.pair.describeParty().Name != step.want {
			t.Errorf("after %+v, the caller is listed as %q, want %q", step.asserted, c.pair.describeParty().Name, step.want)
		}
	}
}

func TestCDRHasTheCallerIDThatWasSent(t *testing.T) {
	const public = "+12125550100"
	g := newOfflineGateway(t)
	out := &outgoing{call: g.newCall(store.CDR{}), settings: g.cfg.Store.Snapshot(), caller: callerID{Number: "301", Name: "Dana"}}
	for _, attempt := range []struct {
		isPBX bool
		want  string
	}{{true, "301"}, {false, public}} {
		trunk := store.Trunk{Name: "t", Address: "t.test", CallerID: public, TrunkBehavior: store.TrunkBehavior{PBX: attempt.isPBX}}
		options := out.selectTrunk(trunk, "2002")
		out.identifyToPBX(&options, trunk, "2002")
		if from := out.describe().From; from != attempt.want || options.From.User != attempt.want {
			t.Errorf("pbx=%t: the CDR has %q and From has %q, want %q", attempt.isPBX, from, options.From.User, attempt.want)
		}
	}
}

func TestNamesCrossAPBXWithoutEscapes(t *testing.T) {
	g := newOfflineGateway(t)
	pbx := store.Trunk{Name: "pbx", Address: "pbx.test", TrunkBehavior: store.TrunkBehavior{PBX: true}}
	pbx.IdentityHeader = store.IdentityAsserted
	out := &outgoing{call: g.newCall(store.CDR{}), caller: callerID{Number: "301", Name: `Dana "D" R\D`}}
	var options ua.DialOptions
	out.identifyToPBX(&options, pbx, "2002")
	if options.From.Name != "Dana 'D' R/D" || options.Headers[0].Value != `"Dana 'D' R/D" <sip:301@pbx.test>` {
		t.Errorf("the PBX gets %q and %q", options.From.Name, options.Headers)
	}

	c := g.newCall(store.CDR{From: "2001"})
	(&incoming{Invite: &ua.Invite{From: ua.Identity{User: "2001", Name: `Ann \"A\"`}}, party: party{trunk: &pbx}}).nameCaller(c)
	if name := c.pair.describeParty().ID.Name; name != `Ann "A"` {
		t.Errorf("the caller is named %s", name)
	}
	if c.followIdentity(ua.Identity{User: "2002", Name: `Ben \"B\"`}); c.pair.describeParty().ID.Name != `Ben "B"` {
		t.Errorf("after a transfer, the caller is named %s", c.pair.describeParty().ID.Name)
	}
}

func TestCheckpointHasTheNameAfterATransfer(t *testing.T) {
	c := newOfflineGateway(t).newCall(store.CDR{From: "2001"})
	pbx := &store.Trunk{Name: "pbx", TrunkBehavior: store.TrunkBehavior{PBX: true}}
	(&incoming{Invite: &ua.Invite{From: ua.Identity{User: "2001", Name: "Ann"}}, party: party{trunk: pbx}}).nameCaller(c)
	c.followIdentity(ua.Identity{User: "2002", Name: "Ben"})
	var saved checkpoint
	must.Succeed(t, json.Unmarshal(must.Get(c.encodeCheckpoint())(t).Body, &saved))
	if saved.Name != "Ben" {
		t.Errorf("the next gateway would list the caller as %q", saved.Name)
	}
}
