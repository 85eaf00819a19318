package accesstest

import (
	"encoding/pem"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Users revoke their own grants, and named tokens and webhooks end with their issuers (N12).
func TestGrants(t *testing.T) {
	t.Parallel()
	var deliveries atomic.Int64
	receiver := httptest.NewTLSServer(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { deliveries.Add(1) }))
	t.Cleanup(receiver.Close)
	roots := lab.WriteFile(t, "receiver.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: receiver.Certificate().Raw})))
	l := messaginglab.Start(t, fmt.Sprintf("[messaging]\negress_networks = ['127.0.0.1']\negress_roots_file = %q\n", roots))
	member := must.Get(l.SignUp(must.Context(t), "Mia"))(t)
	t.Run("own grants", func(t *testing.T) { checkOwnGrants(t, l, member) })
	t.Run("named token", func(t *testing.T) { checkNamedTokenEnds(t, l) })
	t.Run("webhook", func(t *testing.T) { checkWebhookEnds(t, l, member, receiver.URL, &deliveries) })
}

// awaitStatus repeats a request until it has a status, and returns the response.
func (c grantCaller) awaitStatus(want int, method, path, body string) (response string) {
	c.t.Helper()
	must.Eventually(c.t, func() error {
		var status int
		if status, response = c.send(method, path, body); status != want {
			return fmt.Errorf("%s %s: %d %s, want %d", method, path, status, response, want)
		}
		return nil
	})
	return response
}

func checkOwnGrants(t *testing.T, l *messaginglab.Lab, member *messaging.Client) {
	guest := grantCaller{t: t, transport: l.Transport, base: l.URL + "/api/v1"}
	owner, other := guest.withAccount(member.Identity()), guest.withAccount(l.Admin.Identity())
	m := owner.create("/meetings", "{}")
	owner.create("/meetings/"+m.Room+"/token", "{}") // renews the host token
	rows := strings.Split(must.Get(l.Ctl(must.Context(t), "grants", "--user", l.Email("Mia"), "--kind", "host-token"))(t), "\n")
	id := strings.Fields(rows[1])[0]
	if !strings.Contains(rows[1], `"Mia <`+l.Email("Mia")+`>"`) {
		t.Errorf("the issuer has no name: %s", rows[1])
	}
	if list := owner.awaitStatus(200, "GET", "/grants", ""); !strings.Contains(list, id) || strings.Count(list, m.Room) != 1 {
		t.Errorf("the owner's list: %s", list)
	}
	if list := other.awaitStatus(200, "GET", "/grants", ""); strings.Contains(list, id) {
		t.Errorf("another user's list: %s", list)
	}
	secret := strings.TrimSpace(must.Get(l.Ctl(must.Context(t), "admin-tokens", "create", "officer", "--role", "security"))(t))
	officer := grantCaller{t, l.Transport, l.AdminURL + "/admin/v1", secret}
	if list := officer.awaitStatus(200, "GET", "/grants", ""); !strings.Contains(list, id) || strings.Contains(list, m.Room) {
		t.Errorf("a read-only role must see the grant without its room ID: %s", list)
	}
	guest.awaitStatus(401, "GET", "/grants", "")
	other.awaitStatus(403, "GET", "/grants?account="+strings.Fields(rows[1])[2], "")
	other.awaitStatus(404, "DELETE", "/grants/"+id, "")
	owner.awaitStatus(422, "GET", "/grants?cursor=x", "")
	owner.awaitStatus(200, "DELETE", "/grants/"+id, "")
	guest.awaitStatus(401, "POST", "/meetings/"+m.Room+"/token", fmt.Sprintf(`{"hostToken":%q}`, m.HostToken))
	if log := officer.awaitStatus(200, "GET", "/activity?event=revoke-grant", ""); !strings.Contains(log, id) {
		t.Errorf("activity: %s", log)
	}
}

func checkNamedTokenEnds(t *testing.T, l *messaginglab.Lab) {
	runCtl := func(args ...string) string { return must.Get(l.Ctl(must.Context(t), args...))(t) }
	api := grantCaller{t: t, transport: l.Transport, base: l.AdminURL + "/admin/v1"}
	leaver := api.withAccount(must.Get(l.SignUp(must.Context(t), "Lee", "admin"))(t).Identity())
	named := leaver.create("/admin-tokens", `{"name":"ci","roles":["integration"],"lifetimeSeconds":3600}`)
	ci := api.withBearer(named.Token)
	opener := ci.create("/opener-tokens", `{"lifetimeSeconds":31536000}`)
	viewer := ci.create("/conferences/"+ci.create("/conferences", "").Room+"/stream-tokens", `{"use":"watch","lifetimeSeconds":31536000}`)
	if opener.ExpiresAt != named.ExpiresAt || viewer.ExpiresAt != named.ExpiresAt {
		t.Errorf("tokens expire at %s and %s, and their parent at %s", opener.ExpiresAt, viewer.ExpiresAt, named.ExpiresAt)
	}
	expect := func(status int) {
		t.Helper()
		ci.awaitStatus(status, "POST", "/conferences", "")
		grantCaller{t, l.Transport, l.URL, opener.Token}.awaitStatus(status, "POST", "/api/v1/meetings", "{}")
	}
	expect(201)
	refuseTransfer := func(recipient string) {
		t.Helper()
		if _, err := l.Ctl(must.Context(t), "grants", "transfer", named.Grant, recipient); !strings.Contains(fmt.Sprint(err), "cannot transfer") {
			t.Errorf("transfer to %s: %v", recipient, err)
		}
	}
	refuseTransfer(l.Email("Mia"))
	refuseTransfer("u_invented")
	key := leaver.create("/application-keys", `{"application":"clinic"}`)
	runCtl("users", "disable", l.Email("Lee"))
	refuseTransfer(l.Email("Admin"))
	runCtl("users", "transfer", l.Email("Lee"), l.Email("Admin"), "--only", "grants")
	expect(401)
	for _, list := range []string{runCtl("admin-tokens"), runCtl("application-keys")} {
		if !strings.Contains(list, "account-ended") {
			t.Errorf("the list does not show the end:\n%s", list)
		}
	}
	runCtl("application-keys", "rotate", key.ID)
	runCtl("grants", "revoke", named.Grant)
	runCtl("admin-tokens", "create", "ci", "--role", "integration")
	expect(401)
}

func checkWebhookEnds(t *testing.T, l *messaginglab.Lab, member *messaging.Client, url string, deliveries *atomic.Int64) {
	ctx := must.Context(t)
	space := must.Get(l.Admin.CreateGroup(ctx, messaging.Group{Members: []string{member.Account()}}))(t)
	must.Get(member.Webhooks().Create(ctx, messaging.Webhook{URL: url}))(t)
	must.Get(space.Send(ctx, messaging.Draft{Text: "before"}))(t)
	must.WaitFor(t, "a delivery", func() bool { return deliveries.Load() == 1 })

	must.Get(l.Ctl(ctx, "devices", "remove", l.Email("Mia")))(t)
	// Nothing reads a list of webhooks, so only an attempt to deliver can count the refusal.
	must.WaitFor(t, "a refused delivery", func() bool {
		must.Get(space.Send(ctx, messaging.Draft{Text: "after"}))(t)
		return !strings.Contains(must.Get(l.Metrics(ctx))(t), `sotto_grants_refused_total{cause="signed-out"} 0`)
	})
	if left := must.Get(must.Get(l.SignIn(ctx, "Mia"))(t).Webhooks().List(ctx))(t); len(left) != 0 {
		t.Errorf("webhooks after a new sign-in: %+v", left)
	}
}
