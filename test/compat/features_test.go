package compat

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// feature is a part of the product that stores data, beyond the accounts, keys and rooms that every
// release has.
type feature struct {
	name  string
	since release
	// config enables the feature.
	config string
	// write creates data as an operator or a user would, and returns a JSON record of it. check uses
	// the data.
	write func(*testing.T, *server) string
	check func(*testing.T, *server, string)
	// reports are commands of `sotto ctl` whose output must keep all its contents.
	reports []string
	// undate is SQL for the release's databases, by file. It removes the fixture's dependence on the
	// date where the product has no setting for that.
	undate map[string]string
}

// administrator is the first account.
const administrator = "alice@example.org"

var features = []feature{
	// The first, because it restarts the server and archives all audit records so far.
	{name: "audit archive", since: "04c89282", write: writeAuditArchive, check: checkAuditArchive},
	{
		name: "administration", since: "812db1cf", write: writeAdministration, check: checkAdministration,
		reports: []string{"admin-tokens list", "groups members Research", "features get -group Research", "directories list", "oauth list", "bots list"},
	},
	{
		name: "messages", since: "812db1cf", write: writeMessages, check: checkMessages,
		reports: []string{"messaging settings get", "messaging rules list"},
	},
	{
		name: "factors", since: "812db1cf", check: checkWithClient("check-factors"),
		write: func(t *testing.T, s *server) string {
			return s.runClient(t, "write-factors", "dave@example.org", s.invite(t, "dave@example.org", "member"))
		},
		reports: []string{"factors list dave@example.org"},
		// On a machine whose clock is behind, every code would count as used.
		undate: map[string]string{"identity/identity.db": "UPDATE id_factor SET last_step = 0"},
	},
	{
		name: "providers", since: "812db1cf", write: writeWithClient("write-providers"), check: checkWithClient("check-providers"),
		reports: []string{"sso list"},
	},
	{
		name: "schedule", since: "812db1cf", write: writeWithClient("write-schedule"), check: checkWithClient("check-schedule"),
		// A series ends at most 400 days ahead, and is no longer listed then.
		undate: map[string]string{"core.db": fmt.Sprintf(
			"UPDATE scheduled_meeting SET local_start = '2099-01-01T09:30', repeat_until = '2099-01-15', ends = %d WHERE ends < %[1]d",
			time.Date(2099, 1, 15, 1, 15, 0, 0, time.UTC).UnixMicro())},
	},
	{
		name: "recording", since: "812db1cf", write: writeRecording, check: checkRecording,
		config: "recording.enabled = true\nrecording.connector = true\n", reports: []string{"recording list"},
	},
	{
		name: "sip", since: "812db1cf", write: writeSIP, check: checkSIP, config: sipConfig,
		reports: []string{"sip trunks list", "sip routes list", "sip accounts list", "sip blocks list", "sip policy get", "sip cdrs"},
	},
	{
		name: "office", since: "bf7ea736", write: writeOffice, check: checkOffice,
		reports: []string{"sip extensions list", "sip access get", "sip calling get"},
	},
	{
		name: "applications", since: "bf7ea736", write: writeApplications, check: checkWithClient("check-applications"),
		reports: []string{"catalog list"},
	},
	{
		name: "spaces", since: "bf7ea736", write: writeTeamSpace, check: checkTeamSpace,
		config: "messaging.inbound_listen = '" + freeInboundAddress + "'\n", reports: []string{"groups members Sales", "features get"},
		undate: map[string]string{"core.db": fmt.Sprintf("UPDATE msg_agenda SET starts = %d", time.Date(2099, 1, 15, 0, 30, 0, 0, time.UTC).UnixMicro())},
	},
	{name: "library", since: "bf7ea736", write: writeLibrary, check: checkWithClient("check-library")},
	{name: "owned rooms", since: "d2f72762", write: writeAsNewUser("write-owned-rooms", "olivia@example.org"), check: checkWithClient("check-owned-rooms")},
	{name: "threads", since: "d2f72762", write: writeAsNewUser("write-followed-thread", "peggy@example.org"), check: checkWithClient("check-followed-thread")},
	{name: "conversation", since: "04c89282", write: writeConversation, check: checkWithClient("check-conversation")},
	{name: "endless series", since: "04c89282", write: writeAsNewUser("write-endless-series", "sybil@example.org"), check: checkWithClient("check-endless-series")},
	{name: "room rules", since: "ce460697", write: writeAsNewUser("write-room-rules", "trent@example.org"), check: checkWithClient("check-room-rules")},
}

// listFeatures returns the features that a release has.
func (r release) listFeatures() []feature {
	return slices.DeleteFunc(slices.Clone(features), func(f feature) bool { return !r.includes(f.since) })
}

func writeAsNewUser(action, email string) func(*testing.T, *server) string {
	return func(t *testing.T, s *server) string {
		s.runClient(t, "sign-up", email, s.invite(t, email, "member"))
		return s.runClient(t, action, email)
	}
}

func writeWithClient(action string) func(*testing.T, *server) string {
	return func(t *testing.T, s *server) string { return s.runClient(t, action, administrator) }
}

func checkWithClient(action string) func(*testing.T, *server, string) {
	return func(t *testing.T, s *server, record string) { s.runClient(t, action, record) }
}

func (s *server) invite(t *testing.T, email, role string) string {
	t.Helper()
	return s.ctl(t, "users", "invite", email, "-role", role)["code"].(string)
}

type administrationRecord struct{ AdminToken, EncryptedRoom string }

func writeAdministration(t *testing.T, s *server) string {
	for _, args := range []string{
		"groups create Research",
		"groups add Research " + administrator,
		"features set -group Research telephone=off",
		"directories add scim Staff",
		"oauth create Wiki -scope profile -grant authorization_code -redirect-uri https://wiki.example.org/callback",
		"bots create Helper -owner " + administrator + " -key-file " + filepath.Join(lab.TempDir(t), "bot.key"),
	} {
		s.operate(t, append([]string{"ctl"}, strings.Fields(args)...)...)
	}
	return encodeJSON(t, administrationRecord{
		AdminToken:    strings.TrimSpace(s.operate(t, "ctl", "admin-tokens", "create", "monitor", "-role", "viewer", "-lifetime", "87600h")),
		EncryptedRoom: s.ctl(t, "conferences", "open", "-encryption", "required")["room"].(string),
	})
}

func checkAdministration(t *testing.T, s *server, text string) {
	r := decodeJSON[administrationRecord](t, text)
	viewer := s.admin
	viewer.token = r.AdminToken
	viewer.get(t, "/admin/v1/conferences")
	if got := viewer.request(t, http.MethodGet, "/admin/v1/recordings"); got.status != http.StatusForbidden {
		t.Errorf("a viewer's token lists recordings: %+v", got)
	}
	if got := s.ctl(t, "encryption", "get", "--", r.EncryptedRoom); got["policy"] != "required" {
		t.Errorf("the room's encryption: %v", got)
	}
}

// appointOfficers returns the credentials of two officers of the KMS, whom the first call appoints.
func (s *server) appointOfficers(t *testing.T) []string {
	t.Helper()
	if s.officers == nil {
		s.officers = []string{s.operate(t, "kms", "officers", "add", "olga"), s.operate(t, "kms", "officers", "add", "otto")}
	}
	return s.officers
}

// operateAs runs a command with the credential of an officer.
func (s *server) operateAs(t *testing.T, officer string, args ...string) string {
	t.Helper()
	return s.operate(t, append(args, "-officer-file", lab.WriteFile(t, "secret", officer))...)
}

type messagesRecord struct {
	Client   json.RawMessage
	Officers []string
}

func writeMessages(t *testing.T, s *server) string { return writeSpaces(t, s, "file") }

func writeSpaces(t *testing.T, s *server, attachment string) string {
	const reader = "carol@example.org"
	s.operate(t, "ctl", "messaging", "settings", "set", "retention", "days=0")
	s.operate(t, "ctl", "messaging", "rules", "add", "allow", "account:"+administrator, "*")
	for _, officer := range s.appointOfficers(t) {
		s.operateAs(t, officer, "content", "enable", "search")
	}
	spaces := s.runClient(t, "write-messages", administrator, reader, s.invite(t, reader, "compliance"), attachment)
	return encodeJSON(t, messagesRecord{json.RawMessage(spaces), s.officers})
}

func checkMessages(t *testing.T, s *server, text string) {
	r := decodeJSON[messagesRecord](t, text)
	if s.lacksContentKeys {
		for _, officer := range r.Officers {
			s.operateAs(t, officer, "content", "enable", "search")
		}
	}
	s.runClient(t, "check-messages", string(r.Client))
}

type recordingRecord struct {
	ExportKey string
	Directory string // empty if it is the only one
}

func writeRecording(t *testing.T, s *server) string {
	officers, exportKey := s.appointOfficers(t), filepath.Join(lab.TempDir(t), "legal.key")
	connectorKey := filepath.Join(s.DataDir, "recorder", "service.key")
	must.WaitFor(t, "the connector's key", func() bool { return len(glob(connectorKey)) > 0 })
	for kind, key := range map[string]string{"recorder": connectorKey, "ediscovery": exportKey} {
		added := s.operateAs(t, officers[0], "kms", "services", "add", kind, "-type", kind, "-key-file", key)
		s.operateAs(t, officers[1], "kms", "services", "agree", kind, regexp.MustCompile(`agree \S+ (\S+)`).FindStringSubmatch(added)[1])
		for _, officer := range officers {
			s.operateAs(t, officer, "kms", "consent", kind, "on")
		}
	}
	s.runClient(t, "record")
	must.WaitFor(t, "the recording to finish", func() bool {
		manifest, err := record.ReadManifest(globOne(t, s.DataDir, "recordings", "*"))
		return err == nil && manifest.State == "finished"
	})
	return encodeJSON(t, recordingRecord{readFile(t, exportKey), filepath.Base(globOne(t, s.DataDir, "recordings", "*"))})
}

// checkRecording decrypts the recording, and finds the frames that testdata/client sends in it.
func checkRecording(t *testing.T, s *server, text string) {
	r := decodeJSON[recordingRecord](t, text)
	stored, exported := globOne(t, s.DataDir, "recordings", cmp.Or(r.Directory, "*")), filepath.Join(lab.TempDir(t), "exported")
	s.operate(t, "recording", "export", stored, exported, "-service", "ediscovery", "-key-file", lab.WriteFile(t, "secret", r.ExportKey))
	manifest, err := record.ReadManifest(exported)
	if err != nil || len(manifest.Tracks) != 2 {
		t.Fatalf("exported manifest: %+v, %v", manifest, err)
	}
	payloads := map[string]string{"microphone": "\xf8\xff\xfe", "camera": "video payload"}
	for _, track := range manifest.Tracks {
		if track.Undecrypted > 0 || len(track.Files) != 1 {
			t.Fatalf("exported track: %+v", track)
		}
		if n := strings.Count(readFile(t, exported, track.Files[0].Name), payloads[string(track.Source)]); n < 10 {
			t.Errorf("%s has %d frames", track.Files[0].Name, n)
		}
	}
	for _, file := range glob(stored, "*") {
		if strings.Contains(readFile(t, file), payloads["camera"]) {
			t.Errorf("%s is not encrypted", file)
		}
	}
}
