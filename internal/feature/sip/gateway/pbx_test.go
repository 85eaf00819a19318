package gateway

import (
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/internal/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/feature/sip/ua"
	"github.com/sotto-edge/sotto/internal/lab/must"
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
