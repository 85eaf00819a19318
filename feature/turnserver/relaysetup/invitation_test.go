package relaysetup

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/feature/cluster/join"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/format/tomledit"
	"github.com/sotto-edge/sotto/internal/net/hostaddr"
	"github.com/sotto-edge/sotto/test/lab/must"
)

import gocmp "github.com/google/go-cmp/cmp"

const invitingRelay = `
[server]
url = "https://turn.example.org"
[turn]
floating_address = "198.18.0.100"
listen = "198.18.0.2:3480"
additional_listen = ["198.18.0.3:3480", ":443"]
relay_addresses = ["198.18.0.2"]
engine = "xdp"
secrets = ["a-secret-of-the-inviting-relay"]
users = ["ann:a-password"]
deny_sources = ["198.19.0.0/16"]
[[turn.realms]]
name = "other.example.org"
serves = ["other.example.org"]
secrets = ["a-secret-of-the-other-realm"]
`

// applyTo passes the invitation through its text, and returns the resulting configuration.
func applyTo(t *testing.T, text string, floating hostaddr.Floating) (config.Config, error) {
	token := must.Get(join.Issue(t.TempDir(), netip.MustParseAddrPort("198.18.0.2:8445"), pki.Pin{}, time.Now(), grant.Lineage{}))(t)
	printed := must.Get(json.Marshal(NewInvitation(must.Get(config.Load("inviter", []byte(invitingRelay)))(t), token.Expose(), floating)))(t)
	in := must.Get(ReadInvitation(strings.NewReader("Welcome to relay1\n" + string(printed))))(t)
	p := &plan{previous: []byte(text), file: must.Get(tomledit.Parse([]byte(text)))(t)}
	must.Succeed(t, p.validate())
	err := p.applyInvitation(in)
	if err == nil {
		err = p.validate()
	}
	return p.relay, err
}

func TestInvitationCopiesWhatAStandbyNeeds(t *testing.T) {
	secrets := filepath.Join(t.TempDir(), "secrets")
	must.Succeed(t, os.WriteFile(secrets, []byte("an-old-secret-in-a-file\n"), 0o600))
	got := must.Get(applyTo(t, fmt.Sprintf(`[turn]
secrets_file = %q
allocations = 30000
allow_peers = ["10.0.0.0/8"]
standby_for = ["198.18.0.101"]
[[turn.realms]]
name = "old.example.org"
serves = ["old.example.org"]
users = ["bob:a-password"]
`, secrets), hostaddr.Floating{}))(t)

	want := must.Get(config.Load("inviter", []byte(invitingRelay)))(t).TURN
	want.Enabled, want.Engine, want.RelayAddresses, want.Allocations = true, config.EngineAuto, nil, 30000
	want.FloatingAddress, want.StandbyFor = "", []string{"198.18.0.101", "198.18.0.100"}
	want.Listen, want.AdditionalListen = "198.18.0.101:3480", []string{":443"}
	if diff := gocmp.Diff(want.ListValues(), got.TURN.ListValues()); diff != "" || got.Server.URL != "https://turn.example.org" {
		t.Errorf("server.url %q, and (-want +got):\n%s", got.Server.URL, diff)
	}
}

func TestInvitationOfAnActiveRelay(t *testing.T) {
	got := must.Get(applyTo(t, "", must.Get(hostaddr.ParseFloating("198.18.0.101"))(t)))(t).TURN
	if got.FloatingAddress != "198.18.0.101" || len(got.StandbyFor) > 0 {
		t.Errorf("%+v", got.TURNFloating)
	}
	if _, err := applyTo(t, `turn.floating_address = "198.18.0.101"`, hostaddr.Floating{}); err == nil || !strings.Contains(err.Error(), "invite it from its standby") {
		t.Errorf("a relay whose address the cluster lacks: %v", err)
	}
}

func FuzzReadInvitation(f *testing.F) {
	f.Add(`{"format": "sotto-relay-invitation-1", "token": "sotto-join-1.AA", "floating": "198.18.0.1", "turn": {"StandbyFor": ["198.18.0.1"]}}`)
	f.Fuzz(func(t *testing.T, text string) {
		if in, err := ReadInvitation(strings.NewReader(text)); err == nil && len(in.TURN.ListFloating()) == 0 {
			t.Error("an invitation without a floating address was accepted")
		}
	})
}
