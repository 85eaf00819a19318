//go:build linux

package messagingtest

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestRestrictedDeviceGetsNoCredentialOrExport(t *testing.T) {
	site := messaginglab.Start(t, fmt.Sprintf("[messaging]\ninbound_listen = %q\n[sip]\nenabled = true\nlisten = \"127.0.0.1:0\"\ntls_listen = \"\"\n", lab.ReserveAddress(t)))
	ctx := must.Context(t)
	must.Get(site.SignUp(ctx, "Ada", "member", "admin", "security", "compliance"))(t)
	must.Get(site.Run(ctx, "ctl", "--config", site.ConfigFile, "devices", "policy", "--unmanaged", "restrict"))(t)
	ada := must.Get(site.SignIn(ctx, "Ada"))(t)
	expectRefusal := func(c adminCaller, method, path, body string) {
		t.Helper()
		if status, response := c.send(t, method, path, body); status != http.StatusForbidden || !strings.Contains(response, "device_restricted") {
			t.Errorf("%s %s: %d %s", method, path, status, response)
		}
	}

	user := adminCaller{base: site.URL, transport: ada.Identity().Appliance(site.Transport)}
	expectRefusal(user, http.MethodPost, "/api/v1/calendar-feeds", "")
	if _, err := ada.Webhooks().Create(ctx, messaging.Webhook{URL: "https://127.0.0.1:9/"}); err == nil || !strings.Contains(err.Error(), "unmanaged device") {
		t.Errorf("creating a webhook: %v", err)
	}
	space := must.Get(ada.CreateGroup(ctx, messaging.Group{}))(t)
	if _, err := space.IncomingWebhooks().Create(ctx, "Alerts"); err == nil || !strings.Contains(err.Error(), "unmanaged device") {
		t.Errorf("creating an incoming webhook: %v", err)
	}

	console := newAccountCaller(site, ada.Identity())
	console.expect(t, http.StatusOK, http.MethodGet, "/admin-tokens", "")
	// A new operation with such a name must be refused too, or be listed here.
	allowed := []string{"list-admin-tokens", "revoke-admin-token"}
	operatorsOnly := []string{"get-captions-token", "get-streaming-token", "make-cluster-token", "make-relay-token"}
	refused, root := 0, newRootCaller(t, site)
	must.WaitFor(t, "the gateway", func() bool {
		status, _ := root.send(t, http.MethodGet, "/admin/v1/sip/openapi.json", "")
		return status == http.StatusOK
	})
	for _, route := range listAdminRoutes(t, root) {
		method, path := route.Split()
		hasSecretOrFile := slices.ContainsFunc([]string{"token", "export-", "download-recording", "create-application-key", "create-stream-key", "open-meeting", "reset-links", "change-settings", "put-sip-account", "put-sip-trunk"}, func(part string) bool {
			return strings.Contains(route.Operation, part)
		})
		switch {
		case !hasSecretOrFile || slices.Contains(allowed, route.Operation):
		case !slices.Contains(adminaccess.ListUnrestrictedOnly(), route.Operation):
			t.Errorf("%s is open to restricted devices", route.Operation)
		case !slices.Contains(operatorsOnly, route.Operation):
			expectRefusal(console, method, strings.NewReplacer("{", "", "}", "").Replace(path), "{}")
			refused++
		}
	}
	if refused < 10 {
		t.Errorf("only %d operations were tried", refused)
	}
}
