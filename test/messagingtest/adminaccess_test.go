//go:build linux

package messagingtest

import (
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/control/adminaccess"
	"github.com/sotto-edge/sotto/control/adminops"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// adminCaller sends requests to the admin listener.
type adminCaller struct {
	base      string
	transport http.RoundTripper
	bearer    string
}

func newRootCaller(t *testing.T, lab *messaginglab.Lab) adminCaller {
	return adminCaller{lab.AdminURL, lab.Transport, strings.TrimSpace(string(must.Get(os.ReadFile(datadir.AdminToken(lab.DataDir)))(t)))}
}

func newTokenCaller(t *testing.T, lab *messaginglab.Lab, name, role string) adminCaller {
	secret := must.Get(lab.Run(must.Context(t), "ctl", "--config", lab.ConfigFile, "admin-tokens", "create", name, "--role", role))(t)
	return adminCaller{lab.AdminURL, lab.Transport, strings.TrimSpace(secret)}
}

func newAccountCaller(lab *messaginglab.Lab, account *identity.Client) adminCaller {
	return adminCaller{lab.AdminURL, account.Appliance(lab.Transport), ""}
}

func (c adminCaller) send(t *testing.T, method, path, body string) (int, string) {
	t.Helper()
	request := must.Get(http.NewRequestWithContext(must.Context(t), method, c.base+path, strings.NewReader(body)))(t)
	request.Header.Set("Content-Type", "application/json")
	if c.bearer != "" {
		request.Header.Set("Authorization", "Bearer "+c.bearer)
	}
	response := must.Get(c.transport.RoundTrip(request))(t)
	defer response.Body.Close()
	return response.StatusCode, string(must.Get(io.ReadAll(response.Body))(t))
}

// expect sends a request to a path below /admin/v1, and fails unless the response has the status.
func (c adminCaller) expect(t *testing.T, want int, method, path, body string) string {
	t.Helper()
	status, response := c.send(t, method, adminaccess.Prefix+path, body)
	if status != want {
		t.Fatalf("%s %s: %d %s, want %d", method, path, status, response, want)
	}
	return response
}

func getAdmin[T any](t *testing.T, c adminCaller, path string) (out T) {
	t.Helper()
	must.Succeed(t, json.Unmarshal([]byte(c.expect(t, http.StatusOK, "GET", path, "")), &out))
	return out
}

func listActivity(t *testing.T, c adminCaller, query string) []admin.Deed {
	t.Helper()
	return getAdmin[struct{ Activity []admin.Deed }](t, c, "/activity?limit=1000&"+query).Activity
}

// listAdminRoutes returns the operations of the served API descriptions, and those that they omit.
func listAdminRoutes(t *testing.T, root adminCaller) adminaccess.Routes {
	routes := adminaccess.Routes{{Pattern: "GET /sip/token"}}
	for _, path := range []string{"/openapi.json", "/sip/openapi.json", "/messaging/openapi.json"} {
		description := getAdmin[struct {
			Paths map[string]map[string]struct{ OperationID string }
		}](t, root, path)
		routes = append(routes, adminaccess.Route{Pattern: "GET " + path})
		for path, operations := range description.Paths {
			for method, op := range operations {
				routes = append(routes, adminaccess.Route{Pattern: strings.ToUpper(method) + " " + strings.TrimPrefix(path, adminaccess.Prefix), Operation: op.OperationID})
			}
		}
	}
	slices.SortFunc(routes, func(a, b adminaccess.Route) int { return strings.Compare(a.Pattern, b.Pattern) })
	return routes
}

// checkAccessMatrix calls every route as every role, with a token and with an account. The requests
// name no existing object and have a malformed body, so that they change almost nothing.
func checkAccessMatrix(t *testing.T, lab *messaginglab.Lab, root adminCaller) {
	callers := map[string]adminCaller{"admin-token": root}
	for _, role := range adminaccess.ListRoles() {
		callers["token:"+role.Name] = newTokenCaller(t, lab, role.Name, role.Name)
	}
	for _, role := range []string{"moderator", "admin", "security", "compliance"} {
		callers["account:"+role] = newAccountCaller(lab, must.Get(lab.SignUp(must.Context(t), "account-"+role, "member", role))(t).Identity())
	}

	routes := listAdminRoutes(t, root)
	parameter := regexp.MustCompile(`\{\w+\}`)
	allowed := map[string][]string{}
	for _, name := range slices.Sorted(maps.Keys(callers)) {
		caller := callers[name]
		actor := getAdmin[adminops.AdminSession](t, caller, "/session").Actor
		wantRecords := map[string]string{} // the kind, by operation
		for _, route := range routes {
			method, path := route.Split()
			status, response := caller.send(t, method, parameter.ReplaceAllString(path, "none"), "{")
			kind := "security"
			if status != http.StatusForbidden {
				kind, allowed[route.Pattern] = "admin", append(allowed[route.Pattern], name)
			}
			if status == http.StatusUnauthorized || status >= 500 || strings.Contains(response, "no such resource") {
				t.Errorf("%s as %s: %d %s", route.Pattern, name, status, response)
			}
			if method != http.MethodGet {
				wantRecords[route.Operation] = kind
			}
		}
		for _, record := range listActivity(t, root, "actor="+url.QueryEscape(actor)) {
			if wantRecords[record.Event] == record.Kind {
				delete(wantRecords, record.Event)
			}
		}
		if len(wantRecords) > 0 {
			t.Errorf("no audit record names %s (%s) for %v", name, actor, wantRecords)
		}
	}

	var matrix strings.Builder
	for _, route := range routes {
		method, path := route.Split()
		if status, _ := (adminCaller{lab.AdminURL, lab.Transport, "sat_unknown"}).send(t, method, path, ""); status != http.StatusUnauthorized {
			t.Errorf("%s with an unknown token: %d", route.Pattern, status)
		}
		fmt.Fprintf(&matrix, "%-56s %s\n", route.Pattern, strings.Join(allowed[route.Pattern], " "))
	}
	for _, pattern := range adminaccess.ListPublicPatterns() {
		fmt.Fprintf(&matrix, "%-56s anyone\n", pattern)
	}
	for _, pattern := range adminaccess.ListSharedPatterns() {
		fmt.Fprintf(&matrix, "%-56s as on the public listener\n", pattern)
	}
	for _, resource := range append(adminaccess.ListIdentityResources(), adminaccess.KMSResource) {
		fmt.Fprintf(&matrix, "%-56s as its service decides\n", "/"+resource)
		if status, response := root.send(t, http.MethodGet, adminaccess.Prefix+"/"+resource, ""); status != http.StatusUnauthorized && status != http.StatusNotFound {
			t.Errorf("the admin token opens %s: %d %s", resource, status, response)
		}
	}
	const golden = "testdata/admin-access.txt"
	if *update {
		must.Succeed(t, os.WriteFile(golden, []byte(matrix.String()), 0o644))
	}
	if diff := cmp.Diff(string(must.Get(os.ReadFile(golden))(t)), matrix.String()); diff != "" {
		t.Errorf("the callers that may use each route have changed (-want +got); if that is intended, run with -update:\n%s", diff)
	}
}

func checkTokenLifecycle(t *testing.T, lab *messaginglab.Lab, root adminCaller) {
	administrator := newAccountCaller(lab, lab.Admin.Identity())
	actor := getAdmin[adminops.AdminSession](t, administrator, "/session").Actor
	administrator.expect(t, 403, "POST", "/admin-tokens", `{"name":"ci","roles":["operator"]}`)
	administrator.expect(t, 422, "POST", "/admin-tokens", `{"name":"ci","roles":["king"]}`)
	var created adminops.CreatedAdminToken
	must.Succeed(t, json.Unmarshal([]byte(administrator.expect(t, 201, "POST", "/admin-tokens", `{"name":"ci","roles":["integration"]}`)), &created))
	administrator.expect(t, 409, "POST", "/admin-tokens", `{"name":"ci","roles":["viewer"]}`)

	ci := adminCaller{lab.AdminURL, lab.Transport, created.Secret}
	ci.expect(t, 201, "POST", "/conferences", "{}")
	list := must.Get(lab.Run(must.Context(t), "ctl", "--config", lab.ConfigFile, "admin-tokens"))(t)
	if !regexp.MustCompile(`\nci +integration +[-\d :]+` + actor).MatchString(list) {
		t.Errorf("the list lacks the token's use or creator:\n%s", list)
	}
	must.Get(lab.Run(must.Context(t), "ctl", "--config", lab.ConfigFile, "admin-tokens", "revoke", "ci"))(t)
	ci.expect(t, 401, "GET", "/session", "")

	export := root.expect(t, 200, "GET", "/activity.csv?outcome=done&kind=admin", "")
	for _, row := range []string{
		"create-admin-token,done,," + actor + ",localhost,,ci integration,1\r\n", "open-meeting,done,,token:ci,", "revoke-admin-token,done,,admin-token,localhost,,ci,1\r\n",
	} {
		if !strings.Contains(export, row) {
			t.Errorf("the export lacks %q", row)
		}
	}
	if strings.Contains(export, "refused") || strings.Contains(export+lab.Log()+list, created.Secret) {
		t.Errorf("the export ignores its filter, or the secret has leaked:\n%s", export)
	}
}

// checkAccountOnAdminListener signs in as the console does, and loses access with the role.
func checkAccountOnAdminListener(t *testing.T, lab *messaginglab.Lab) {
	console := *lab
	console.URL = lab.AdminURL // for the secure channels of identity and the KMS, and for messaging
	client := must.Get(console.SignIn(must.Context(t), "account-admin"))(t)
	defer client.Close()
	caller := newAccountCaller(lab, client.Identity())
	session := getAdmin[adminops.AdminSession](t, caller, "/session")
	caller.expect(t, 200, "GET", "/health", "")

	awaitStatus := func(want int) {
		must.Eventually(t, func() error {
			if status, _ := caller.send(t, "GET", "/admin/v1/health", ""); status != want {
				return fmt.Errorf("status %d, want %d", status, want)
			}
			return nil
		})
	}
	must.Succeed(t, lab.Admin.Identity().Do(must.Context(t), "PUT", "/v1/users/"+session.Actor, identitywire.UserChange{Roles: &[]string{"member"}}, nil))
	awaitStatus(http.StatusForbidden)
}
