package servicetest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Row ME2: by default, the participants of a scheduled meeting and of a personal room form an MLS
// group and encrypt end to end.
func TestScheduledAndPersonalRoomsAreEncrypted(t *testing.T) {
	t.Parallel()
	l := startIdentity(t)
	alice := l.newDevice(t)
	must.Get(alice.SignUp(t.Context(), wire.SignUp{Email: "alice@" + l.domain, Name: "Alice", Password: appliancelab.Password, Code: l.claim}))(t)
	start := time.Now().AddDate(0, 0, 2).Format("2006-01-02T15:04")
	for kind, request := range map[string]struct{ path, body string }{
		"scheduled": {"/api/v1/schedule", fmt.Sprintf(`{"title":"Review","start":%q,"timeZone":"Asia/Tokyo","minutes":30}`, start)},
		"personal":  {"/api/v1/meetings", `{"personal":true}`},
	} {
		t.Run(kind, func(t *testing.T) {
			var meeting struct{ Room, HostToken string }
			must.Eventually(t, func() error { // the appliance follows the signing keys with a delay
				status, body := l.post(t, alice, request.path, request.body)
				if status >= http.StatusMultipleChoices {
					return fmt.Errorf("%d %s", status, body)
				}
				return json.Unmarshal([]byte(body), &meeting)
			})
			join := func(name string) *client.Encryption { // as a host: a scheduled meeting has a lobby
				c := must.Get(client.Join(t.Context(), client.Config{
					URL: l.URL, TLS: appliancelab.InsecureTLS(), Room: meeting.Room, HostToken: meeting.HostToken, Name: name, E2EE: client.E2EEPreferred,
				}))(t)
				t.Cleanup(func() { _ = c.Close() })
				return client.EncryptionOf(c)
			}
			first, second := join("Alice"), join("Bob")
			must.Eventually(t, func() error {
				a, b := first.Status(), second.Status()
				if a.Mode != client.EncryptionActive || b.Mode != client.EncryptionActive || len(a.Members) != 2 || a.SecurityCode == "" || a.SecurityCode != b.SecurityCode {
					return fmt.Errorf("statuses: %+v, %+v", a, b)
				}
				return nil
			})
		})
	}
}
