package accesstest

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// grantRow is one way to issue a kind of credential. Every credential ends when its issuer is disabled
// or deleted, and with all of its issuer's grants. endedBy names its other endings, and it
// must survive the rest.
type grantRow struct {
	kind    grant.Kind
	issuer  string
	endedBy string
	issue   func(grantScenario) issuedCredential
}

var grantTable = []grantRow{
	{grant.AdminToken, "account", "wiped revoked demoted", issueAdminToken},
	{grant.OpenerToken, "named token", "wiped revoked demoted parent-revoked", issueOpenerToken},
	{grant.ClusterToken, "named token", "wiped revoked demoted parent-revoked", issueClusterToken},
	{grant.HostToken, "account", "wiped revoked links-reset", issueOwnHostToken},
	{grant.HostToken, "opener token", "wiped revoked demoted parent-revoked links-reset", issueOpenersHostToken},
	{grant.HostToken, "approval", "revoked all-signed-out links-reset", issueIntegrationsHostToken},
	{grant.JoinToken, "account", "wiped signed-out all-signed-out links-reset", issueOwnJoinToken},
	{grant.JoinToken, "named token", "wiped demoted parent-revoked links-reset", issueMintedJoinToken},
	{grant.RejoinToken, "account", "wiped signed-out all-signed-out links-reset meeting-ended", issueRejoinToken},
	{grant.ViewerToken, "host", "wiped revoked signed-out all-signed-out links-reset meeting-ended", issueHostsViewerToken},
	{grant.ViewerToken, "named token", "wiped revoked demoted parent-revoked links-reset", issueStreamToken("watch", "whep")},
	{grant.IngestToken, "named token", "wiped revoked demoted parent-revoked links-reset", issueStreamToken("publish", "whip")},
	{grant.StreamKey, "named token", "wiped revoked demoted parent-revoked links-reset", issueStreamKey},
	{grant.ApplicationKey, "account", "wiped revoked demoted", issueApplicationKey},
	{grant.ApplicationToken, "key", "wiped revoked demoted", issueApplicationToken},
	{grant.ApplicationToken, "key, as a call's code", "wiped revoked demoted meeting-ended", issueCallCode},
	{grant.ApplicationToken, "key, as a call's ticket", "wiped revoked demoted meeting-ended", issueCallTicket},
	{grant.ApplicationWebhook, "key", "wiped revoked demoted", issueApplicationWebhook},
	{grant.Webhook, "account", "wiped revoked all-signed-out", issueWebhook},
	{grant.CalendarFeed, "account", "wiped revoked", issueCalendarFeed},
	{grant.Device, "account", "wiped signed-out all-signed-out", issueDeviceToken},
	{grant.Invitation, "account", "wiped revoked demoted", issueInvitation},
	{grant.ResetCode, "account", "wiped revoked demoted", issueResetCode},
	{grant.BotKey, "account", "wiped revoked", issueBotKey},
	{grant.OAuthGrant, "account", "revoked all-signed-out", issueApproval},
	{grant.ClientSecret, "account", "wiped revoked demoted", issueClientSecret},
	{grant.SCIMToken, "account", "wiped revoked demoted", issueSCIMToken},
	{grant.IncomingWebhook, "account", "wiped revoked", issueIncomingWebhook},
	{grant.SpaceAddress, "account", "wiped revoked", issueSpaceAddress},
}

// audienceKinds assigns each audience of a signed token to its kind.
var audienceKinds = map[token.Audience]grant.Kind{
	token.Open: grant.OpenerToken, token.Host: grant.HostToken, token.Join: grant.JoinToken, token.Pass: grant.RejoinToken,
	token.View: grant.ViewerToken, token.Ingest: grant.IngestToken,
	token.Cloud: grant.Device, token.KMS: grant.Device, token.Application: grant.OAuthGrant, token.ApplicationKMS: grant.OAuthGrant,
	token.Telephone: grant.JoinToken,   // only gateways and connectors receive one
	token.Stage:     grant.RejoinToken, // of a guest on the stage

	token.ApplicationCall: grant.ApplicationToken, // of a telephone in an application's room
	token.ViewerRejoin:    grant.ViewerToken,      // it admits only together with a viewer token or link
}

var grantEndings = map[string]func(grantScenario){
	"disabled": func(s grantScenario) { // enabling the account again must revive nothing
		s.runCtl("users", "disable", s.account)
		s.runCtl("users", "enable", s.account)
	},
	"deleted":        func(s grantScenario) { s.runCtl("users", "remove", s.account) },
	"all-revoked":    func(s grantScenario) { s.runCtl("grants", "revoke-all", s.account) },
	"demoted":        func(s grantScenario) { s.runCtl("users", "roles", s.account, "member") },
	"wiped":          func(s grantScenario) { s.runCtl("devices", "wipe", s.account, s.device) },
	"signed-out":     func(s grantScenario) { s.runCtl("grants", "revoke", s.device) },
	"all-signed-out": func(s grantScenario) { s.runCtl("devices", "remove", s.account) },
	"parent-revoked": func(s grantScenario) { // nor must a new token of the same name
		s.runCtl("admin-tokens", "revoke", s.name)
		s.runCtl("admin-tokens", "create", s.name, "--role", "operator")
	},
	"revoked":       grantScenario.revokeEach,
	"meeting-ended": grantScenario.restartMeetings,
	"links-reset":   grantScenario.resetLinks,
}

func (r grantRow) isEndedBy(ending string) bool {
	return slices.Contains(strings.Fields("disabled deleted all-revoked "+r.endedBy), ending)
}

// watchRemoval reads in the background, so that the socket answers pings during a slow ending.
func (s roomSocket) watchRemoval() (isRemoved func() bool) {
	var removed atomic.Bool
	go func() {
		for !removed.Load() {
			_, event, err := s.conn.Read(s.t.Context())
			if err != nil {
				return
			}
			removed.Store(strings.Contains(string(event), `"type":"removed"`))
		}
	}()
	return removed.Load
}

// Each credential is ended through one node and presented to the other, which also has the meetings (N12).
func TestEveryCredentialEnds(t *testing.T) {
	suite.Require(t, suite.Access)
	cluster := startGrantCluster(t)
	cluster.enableMail()
	for ending, end := range grantEndings {
		t.Run(ending, func(t *testing.T) {
			s := cluster.beginScenario(t, ending)
			issued, sessions := make([]issuedCredential, len(grantTable)), []func() bool{}
			expect := func(i int, want bool, when string) {
				t.Helper()
				if err := must.Poll(must.Context(t), func() error {
					accepted, err := issued[i].present()
					if accepted != want {
						return cmp.Or(err, fmt.Errorf("accepted: %t", accepted))
					}
					return err
				}); err != nil {
					t.Errorf("%s of %s, %s the end: %v", grantTable[i].kind, grantTable[i].issuer, when, err)
				}
			}
			for i, row := range grantTable {
				issued[i] = row.issue(s)
				expect(i, true, "before")
				if issued[i].connect != nil && row.isEndedBy(ending) && ending != "links-reset" { // participants stay through a reset
					sessions = append(sessions, issued[i].connect().watchRemoval())
				}
			}
			end(s)
			for _, isRemoved := range sessions {
				must.WaitFor(t, "the removal of a participant", isRemoved)
			}
			for _, ended := range []bool{true, false} { // the refusals show that the node has learned of the end
				for i, row := range grantTable {
					if row.isEndedBy(ending) == ended {
						expect(i, !ended, "after")
					}
				}
			}
		})
	}
}

// listStringConstants returns the values of a library's constants of one type.
func listStringConstants(t *testing.T, library, typeName string) (values []string) {
	declaration := regexp.MustCompile(`\b` + typeName + `(?: += |\()"([^"]+)"`)
	for _, file := range must.Get(filepath.Glob("../../internal/" + library + "/*.go"))(t) {
		for _, match := range declaration.FindAllSubmatch(must.Get(os.ReadFile(file))(t), -1) {
			if !strings.HasSuffix(file, "_test.go") {
				values = append(values, string(match[1]))
			}
		}
	}
	if len(values) == 0 {
		t.Fatalf("package %s has no constant of type %s", library, typeName)
	}
	return values
}

// No kind of credential escapes the table (N12).
func TestGrantTableIsComplete(t *testing.T) {
	for _, kind := range listStringConstants(t, "auth/grant", "Kind") {
		if !slices.ContainsFunc(grantTable, func(r grantRow) bool { return string(r.kind) == kind }) {
			t.Errorf("add the kind %s to grantTable", kind)
		}
	}
	for _, audience := range listStringConstants(t, "auth/token", "Audience") {
		if audienceKinds[token.Audience(audience)] == "" {
			t.Errorf("give the audience %s a kind in audienceKinds", audience)
		}
	}
	for _, row := range grantTable {
		for ending := range strings.FieldsSeq(row.endedBy) {
			if grantEndings[ending] == nil {
				t.Errorf("%s: unknown ending %s", row.kind, ending)
			}
		}
	}
}
