package causes_test

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Pages of version 1.2.0 stay open during an upgrade, and select their texts by these phrases. Each
// must be sent with the cause by which current clients go.
func TestReleasedPhrasesAreSentWithTheirCauses(t *testing.T) {
	for _, c := range []struct{ file, phrase, cause string }{
		{"signaling/encryption.go", "requires end-to-end encryption", "E2EERequired"},
		{"signaling/internal/group/group.go", "requires end-to-end encryption", "E2EERequired"},
		{"signaling/service.go", "requires end-to-end encryption", "E2EERequired"},
		{"signaling/captionsconnector.go", "admits no connector", "E2EEZeroTrust"},
		{"signaling/streaming.go", "admits no connector", "E2EEZeroTrust"},
		{"signaling/internal/group/connector.go", "admits no connector", "E2EEZeroTrust"},
		{"signaling/ownerstore.go", "link was replaced", "LinkReplaced"},
		{"signaling/ownerstore.go", "room is suspended", "RoomSuspended"},
		{"signaling/application.go", "admits only the tokens of its application", "ApplicationOnly"},
		{"signaling/application.go", `"application token: "`, ""},
		{"signaling/rooms.go", "database is unavailable", "DatabaseUnavailable"},
		{"signaling/viewerpolicy.go", "no guests", "NoViewers"},
		{"signaling/schedulecontacts.go", `contact with "+strings.Join(separated`, "ContactRule"},
		{"signaling/auth/auth.go", `only valid at " + a.url`, "Misdirected"},
		{"feature/messaging/authenticator.go", "only valid at %s", "Misdirected"},
		{"feature/messaging/contacts/contacts.go", "a contact rule of %s", "ContactRule"},
		{"feature/messaging/spaces/members.go", `at most %d members"`, "TooManyMembers"},
	} {
		source, err := os.ReadFile(filepath.Join("..", "..", "..", c.file))
		if err != nil {
			t.Fatal(err)
		}
		found := false
		for line := range strings.Lines(string(source)) {
			if code, _, _ := strings.Cut(line, "// "); strings.Contains(code, c.phrase) {
				found = true
				if c.cause != "" && !strings.Contains(code, "causes."+c.cause) {
					t.Errorf("%s sends %q without causes.%s", c.file, c.phrase, c.cause)
				}
			}
		}
		if !found {
			t.Errorf("%s no longer sends %q", c.file, c.phrase)
		}
	}
}

// The web client has the same test, in web/src/servertext.test.ts.
func TestGoClientsMatchNoMessages(t *testing.T) {
	matching := regexp.MustCompile(`strings\.(Contains|HasPrefix|HasSuffix)\([\w.]*\.(Message|Detail|Hint|Error\(\)),|\.(Message|Detail|Hint) [!=]= "[^"]`)
	err := filepath.WalkDir(filepath.Join("..", "..", "..", "client"), func(path string, _ fs.DirEntry, err error) error {
		if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		source, err := os.ReadFile(path)
		if found := matching.Find(source); found != nil {
			t.Errorf("%s matches the text of an error (%s); send a cause instead", path, found)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}
