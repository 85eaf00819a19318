//go:build linux

package messagingtest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"filippo.io/age"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/adminops"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	adminHost = "admin.example.org:8444"
	otherHost = "other.example.org:8444"
)

// adminDialer sends every request to the lab's admin listener, with the given Host header.
type adminDialer struct {
	lab  *messaginglab.Lab
	host string
}

// RoundTrip implements http.RoundTripper.
func (d adminDialer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.URL.Host, r.Host = strings.TrimPrefix(d.lab.AdminURL, "https://"), d.host
	return d.lab.Transport.RoundTrip(r)
}

// newOriginCaller returns a caller whose DPoP proofs name proofHost, and whose Host header is host.
func newOriginCaller(lab *messaginglab.Lab, account *identity.Client, proofHost, host string) adminCaller {
	return adminCaller{"https://" + proofHost, account.Appliance(adminDialer{lab, host}), ""}
}

// signUpForeignAdmin creates a second organization on the lab's identity service, and its first account.
func signUpForeignAdmin(t *testing.T, lab *messaginglab.Lab) (account *identity.Client) {
	var organization struct{ Claim string }
	created := must.Get(lab.Run(must.Context(t), "ctl", "--config", lab.ConfigFile, "--json", "organisations", "create", "other.example"))(t)
	must.Succeed(t, json.Unmarshal([]byte(created), &organization))
	errSignedUp := errors.New("signed up") // ends Connect, which would need a KMS for the organization
	_, err := messaging.Connect(must.Context(t), messaging.Config{URL: lab.URL, Transport: lab.Transport, SignIn: func(ctx context.Context, c *identity.Client) error {
		session, err := c.SignUp(ctx, identitywire.SignUp{Email: "admin@other.example", Name: "Other", Password: messaginglab.Password, Code: organization.Claim})
		if err != nil {
			return err
		}
		if account = c; !slices.Contains(session.User.Roles, "admin") {
			return fmt.Errorf("roles %v, want admin", session.User.Roles)
		}
		return errSignedUp
	}})
	if !errors.Is(err, errSignedUp) {
		t.Fatal(err)
	}
	return account
}

// AD4: the admin API refuses accounts that do not run the appliance, and reports a failing backup.
func TestAdminRefusalsAndAlerts(t *testing.T) {
	suite.Require(t, suite.Identity)
	t.Parallel()
	file := filepath.Join(t.TempDir(), "file")
	must.Succeed(t, os.WriteFile(file, nil, 0o600))
	destination := filepath.Join(file, "backups") // cannot be created
	lab := messaginglab.Start(t, fmt.Sprintf("admin_url = %q\n[backup]\nkeys = [%q]\nto = [%q]\n",
		"https://"+adminHost, must.Get(age.GenerateX25519Identity())(t).Recipient(), destination))
	administrator := newOriginCaller(lab, lab.Admin.Identity(), adminHost, adminHost)
	administrator.expect(t, 200, "GET", "/config", "")

	t.Run("proof for another origin", func(t *testing.T) {
		newOriginCaller(lab, lab.Admin.Identity(), otherHost, adminHost).expect(t, 401, "GET", "/config", "")
		misdirected := newOriginCaller(lab, lab.Admin.Identity(), otherHost, otherHost)
		if response := misdirected.expect(t, 403, "GET", "/config", ""); !strings.Contains(response, "misdirected") {
			t.Errorf("with a matching Host header: %s", response)
		}
		for want, caller := range map[int]adminCaller{200: administrator, 401: misdirected} {
			if status, response := caller.send(t, "GET", "/api/v1/messaging/spaces", ""); status != want {
				t.Errorf("messaging at %s: %d %s, want %d", caller.base, status, response, want)
			}
		}
	})

	t.Run("accounts without permissions", func(t *testing.T) {
		for name, account := range map[string]*identity.Client{
			"administrator of another organization": signUpForeignAdmin(t, lab),
			"support":                               must.Get(lab.SignUp(must.Context(t), "Support", "member", "support"))(t).Identity(),
		} {
			caller := newOriginCaller(lab, account, adminHost, adminHost)
			if session := getAdmin[adminops.AdminSession](t, caller, "/session"); len(session.Permissions) > 0 {
				t.Errorf("%s has the permissions %v", name, session.Permissions)
			}
			caller.expect(t, 403, "GET", "/conferences", "")
			caller.expect(t, 403, "POST", "/admin-tokens", `{"name":"ci","roles":["viewer"]}`)
		}
	})

	t.Run("disabled account", func(t *testing.T) {
		caller := newOriginCaller(lab, must.Get(lab.SignUp(must.Context(t), "Leaver", "member", "admin"))(t).Identity(), adminHost, adminHost)
		actor := getAdmin[adminops.AdminSession](t, caller, "/session").Actor
		caller.expect(t, 200, "GET", "/config", "")
		must.Get(lab.Run(must.Context(t), "ctl", "--config", lab.ConfigFile, "users", "disable", actor))(t)
		root := newRootCaller(t, lab)
		must.Eventually(t, func() error {
			// Once refused, the client fails to refresh its session and may return no response.
			if response, err := caller.transport.RoundTrip(must.Get(http.NewRequestWithContext(t.Context(), "GET", caller.base+"/admin/v1/config", nil))(t)); err == nil {
				must.Succeed(t, response.Body.Close())
				if response.StatusCode != http.StatusUnauthorized {
					return errors.New(response.Status)
				}
			}
			if len(listActivity(t, root, "kind=security&actor="+actor)) == 0 {
				return errors.New("the refusal is not in the activity log")
			}
			return nil
		})
	})

	t.Run("alert", func(t *testing.T) {
		must.Eventually(t, func() error {
			alerts := getAdmin[adminops.Health](t, administrator, "/health").Nodes[0].Alerts
			if !slices.ContainsFunc(alerts, func(a adminops.Alert) bool {
				return a.Kind == "backup_failed" && a.Severity == "warning" && a.Subject == "core" && strings.Contains(a.Message, destination) && a.Remedy != ""
			}) {
				return fmt.Errorf("alerts: %+v", alerts)
			}
			return nil
		})
	})
}
