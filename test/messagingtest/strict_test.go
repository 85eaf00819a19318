package messagingtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// surplus is a name that no operation knows.
const surplus = "notAnOption"

// lenientRoutes matches the links between programs and the WebSocket handshakes among the routes of the APIs.
var lenientRoutes = regexp.MustCompile(`^(/v1/(status.*|issuer|revocations|token-groups|counters|dependencies|access|directory/peer)|/api/v1/emergency-call)$`)

// probe is a request with one part that its operation does not know.
type probe struct{ method, path, query, body string }

// sender returns the status and the body of the response to a request.
type sender func(t *testing.T, method, path, body string) (int, string)

type bodySchema struct {
	Ref                  string `json:"$ref"`
	Items                *bodySchema
	Properties           map[string]bodySchema
	AdditionalProperties any
}

// listSurplusBodies returns, for each object that a schema can hold, a value in which that object has the surplus field.
func listSurplusBodies(s bodySchema, named map[string]bodySchema, parents []string) (bodies []string) {
	if name, isRef := strings.CutPrefix(s.Ref, "#/components/schemas/"); isRef && !slices.Contains(parents, name) {
		return listSurplusBodies(named[name], named, append(parents, name))
	}
	if s.Items != nil {
		for _, item := range listSurplusBodies(*s.Items, named, parents) {
			bodies = append(bodies, "["+item+"]")
		}
	}
	if s.Properties != nil || s.AdditionalProperties == false {
		bodies = append(bodies, `{"`+surplus+`":1}`)
	}
	for name, property := range s.Properties {
		for _, value := range listSurplusBodies(property, named, parents) {
			bodies = append(bodies, fmt.Sprintf("{%q:%s}", name, value))
		}
	}
	return bodies
}

// listProbes returns the probes of an operation whose body is unknown or absent.
func listProbes(method, path string) []probe {
	return []probe{{method, path, "?" + surplus + "=1", ""}, {method, path, "", `{"` + surplus + `":1}`}}
}

// listDescribedProbes returns the probes of every operation in an OpenAPI document.
func listDescribedProbes(t *testing.T, document string) (probes []probe) {
	description := decodeJSON[struct {
		Paths map[string]map[string]struct {
			RequestBody *struct {
				Content map[string]struct{ Schema bodySchema }
			}
		}
		Components struct{ Schemas map[string]bodySchema }
	}](t, document)
	for path, operations := range description.Paths {
		for method, op := range operations {
			own := listProbes(strings.ToUpper(method), path)
			if op.RequestBody != nil {
				own = own[:1]
				for _, body := range listSurplusBodies(op.RequestBody.Content["application/json"].Schema, description.Components.Schemas, nil) {
					own = append(own, probe{own[0].method, path, "", body})
				}
			}
			probes = append(probes, own...)
		}
	}
	return probes
}

// listRecordedProbes returns the probes of the routes with a prefix in the list that test/compat keeps complete.
func listRecordedProbes(t *testing.T, prefix string) (probes []probe) {
	for line := range strings.Lines(string(must.Get(os.ReadFile("../compat/testdata/routes.txt"))(t))) {
		if f := strings.Fields(line); strings.HasPrefix(line, prefix) {
			probes = append(probes, listProbes(f[2], f[1])...)
		}
	}
	return probes
}

// expectRefusals sends the probes, and returns their number. Each must be refused by name and with a remedy.
func expectRefusals(t *testing.T, probes []probe, send sender) (sent int) {
	t.Helper()
	parameter, remedy := regexp.MustCompile(`\{\w*\}`), regexp.MustCompile(`remove it|without a body`)
	for _, p := range slices.DeleteFunc(probes, func(p probe) bool { return lenientRoutes.MatchString(p.path) }) {
		var status int
		var response string
		must.WaitFor(t, "the rate limit", func() bool {
			status, response = send(t, p.method, parameter.ReplaceAllString(p.path, "none")+p.query, p.body)
			return status != http.StatusTooManyRequests
		})
		if status != http.StatusBadRequest && status != http.StatusUnprocessableEntity || !strings.Contains(response, surplus) || !remedy.MatchString(response) {
			t.Errorf("%s %s%s %s: %d %.300s", p.method, p.path, p.query, p.body, status, response)
		}
		sent++
	}
	if sent == 0 {
		t.Error("no operation was found")
	}
	return sent
}

// newIdentitySender returns a function that calls the identity service as an operator with a device key, or
// else as the account.
func newIdentitySender(t *testing.T, lab *messaginglab.Lab, account *identity.Client) sender {
	key := must.Get(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))(t)
	socket := unixsock.Transport(filepath.Join(datadir.Identity(lab.DataDir), datadir.IdentityAdminSocket))
	t.Cleanup(socket.CloseIdleConnections)
	return func(t *testing.T, method, path, body string) (int, string) {
		request := must.Get(http.NewRequestWithContext(must.Context(t), method, "http://identity"+path, strings.NewReader(body)))(t)
		request.Header.Set(dpop.Header, must.Get(dpop.Prove(key, dpop.Request{Method: method, URL: "identity://localhost" + request.URL.Path}, time.Now()))(t))
		response := must.Get(socket.RoundTrip(request))(t)
		defer response.Body.Close()
		if response.StatusCode != http.StatusUnauthorized && response.StatusCode != http.StatusForbidden {
			return response.StatusCode, string(must.Get(io.ReadAll(response.Body))(t))
		}
		var in any
		if body != "" {
			in = json.RawMessage(body)
		}
		err := account.Do(must.Context(t), method, path, in, nil)
		if refusal, ok := errors.AsType[*identity.Error](err); ok {
			return refusal.Status, refusal.Detail
		}
		return 0, fmt.Sprint(err)
	}
}

func sumMetric(t *testing.T, lab *messaginglab.Lab, name string) (sum int) {
	for line := range strings.Lines(must.Get(lab.Metrics(must.Context(t)))(t)) {
		if strings.HasPrefix(line, name+"{") {
			sum += decodeJSON[int](t, strings.Fields(line)[1])
		}
	}
	return sum
}

// Row A13: every operation refuses an unknown query parameter, an unknown field at any depth, and an unexpected body.
func TestNoAPIIgnoresPartOfARequest(t *testing.T) {
	t.Parallel()
	lab := messaginglab.Start(t, "[recording]\nenabled = true\n[sip]\nenabled = true\nlisten = '127.0.0.1:0'\ntls_listen = ''\nfirst_port = 0\nlast_port = 0\n")
	root, account := newRootCaller(t, lab), must.Get(lab.SignUp(must.Context(t), "Bob", "member", "admin", "security", "compliance", "support"))(t)
	user := adminCaller{lab.URL, account.Identity().Appliance(lab.Transport), ""}
	describe := func(c adminCaller, path string) []probe {
		_, document := c.send(t, http.MethodGet, path+"/openapi.json", "")
		return listDescribedProbes(t, document)
	}
	expectCounted := func(metric string, before, sent int) {
		t.Helper()
		if counted := sumMetric(t, lab, metric) - before; counted != sent {
			t.Errorf("%s has counted %d of %d refusals", metric, counted, sent)
		}
	}
	must.WaitFor(t, "the SIP gateway", func() bool {
		status, _ := root.send(t, http.MethodGet, "/admin/v1/sip/openapi.json", "")
		return status == http.StatusOK
	})
	if own := sumMetric(t, lab, "sotto_api_unknown_input_total") + sumMetric(t, lab, "sotto_identity_api_unknown_input_total"); own != 0 {
		t.Errorf("%d requests of Sotto's own programs were refused", own)
	}

	key := must.Get(lab.Run(must.Context(t), "ctl", "--config", lab.ConfigFile, "application-keys", "create", "probe"))(t)
	application := adminCaller{lab.URL, lab.Transport, strings.TrimSpace(key)}
	sent := expectRefusals(t, slices.Concat(describe(root, "/admin/v1"), describe(root, "/admin/v1/messaging")), root.send)
	sent += expectRefusals(t, slices.Concat(describe(user, wire.BasePath), describe(user, "/api/v1/grants"), describe(user, "/api/v1/calendar-feeds")), user.send)
	sent += expectRefusals(t, listRecordedProbes(t, "public /api/"), application.send)
	expectCounted("sotto_api_unknown_input_total", 0, sent)

	sent += expectRefusals(t, describe(root, "/admin/v1/sip"), root.send)
	expectCounted("sotto_api_unknown_input_total", -sumMetric(t, lab, "sotto_sip_api_unknown_input_total"), sent)

	document := must.Get(os.ReadFile("../../docs/identity-openapi.json"))(t) // too large for the secure channel
	expectCounted("sotto_identity_api_unknown_input_total", 0, expectRefusals(t, listDescribedProbes(t, string(document)), newIdentitySender(t, lab, account.Identity())))

	keys := adminCaller{lab.AdminURL, account.Identity().KeyService("localhost", lab.Transport), ""}
	expectRefusals(t, listRecordedProbes(t, "admin /admin/v1/keys"), keys.send)
}

// Row A13: a misspelled option neither opens a room nor changes one.
func TestMisspelledRoomOptionsAreRefused(t *testing.T) {
	t.Parallel()
	lab := messaginglab.Start(t, "")
	root, user := newRootCaller(t, lab), adminCaller{lab.URL, lab.Admin.Identity().Appliance(lab.Transport), ""}
	room := decodeJSON[admin.Meeting](t, root.expect(t, http.StatusCreated, "POST", "/conferences?encryption=required", ""))
	rules, token := "/api/v1/meetings/"+room.Room+"/rules", fmt.Sprintf(`{"hostToken":%q,`, room.HostToken)
	for _, c := range []struct {
		caller           adminCaller
		path, body, want string
	}{
		{root, "/admin/v1/conferences", `{"encryption":"required"}`, `422 .*body with ."encryption.*in the query: encryption, guarded`},
		{root, "/admin/v1/conferences?encrypt=required", "", `422 .*"encrypt.*one of: encryption, guarded`},
		{user, "/api/v1/meetings", `{"rules":{"mic":false}}`, `400 .*"rules.mic.*microphone`},
		{user, rules, token + `"rules":{"chatt":false}}`, `400 .*"rules.chatt.*one of: camera, chat,`},
		{user, rules, token + `"chat":false}`, `400 .*"chat.*one of: hostToken, rules`},
		{user, rules, token + `"rules":{"chat":false}}`, `200 .*"chat":false`},
	} {
		status, response := c.caller.send(t, http.MethodPost, c.path, c.body)
		if !regexp.MustCompile(c.want).MatchString(fmt.Sprint(status, " ", response)) {
			t.Errorf("%s %s: %d %s, want %s", c.path, c.body, status, response, c.want)
		}
	}
}

// ctl has the flag on whole groups of commands, but only some of their operations take the parameter.
func TestCtlSendsTheOrganizationOnlyWhereItApplies(t *testing.T) {
	t.Parallel()
	lab := messaginglab.Start(t, "")
	for _, command := range []string{"grants list", "messaging expire", "messaging spaces list", "messaging settings get"} {
		must.Get(lab.Ctl(must.Context(t), append(strings.Fields(command), "--organisation", "localhost")...))(t)
	}
	if refused := sumMetric(t, lab, "sotto_api_unknown_input_total"); refused != 0 {
		t.Errorf("%d requests were refused", refused)
	}
}
