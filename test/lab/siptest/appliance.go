//go:build linux

package siptest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Appliance is a site with a SIP gateway.
type Appliance struct {
	// Node is nil if the test has started the site by itself.
	*lab.Node
	URL string
	// SIP is the gateway's host:port for UDP and TCP, and SIPTLS the one for TLS.
	SIP, SIPTLS string
	Certificate Certificate

	ownerToken string
	logOffset  int  // of the last start
	hasChild   bool // the gateway is a child of the node
}

// Meeting is a room with its code.
type Meeting struct {
	wire.Meeting
	Code string // ten digits
	URI  string // sip:CODE@host
}

const gatewayConfig = `[sip]
listen = %q
tls_listen = %q
cert_file = %q
key_file = %q
`

// gatewayReady is in the log of a gateway that takes calls.
const gatewayReady = "connected to the appliance"

// StartAppliance starts the binary and waits until its child gateway takes calls, also those without
// encryption. The extra configuration continues the [sip] table.
func StartAppliance(t testing.TB, extra string) *Appliance {
	t.Helper()
	return StartApplianceOn(t, "127.0.0.1", extra)
}

// StartApplianceOn is StartAppliance with a gateway on a loopback address such as "[::1]".
func StartApplianceOn(t testing.TB, host, extra string) *Appliance {
	t.Helper()
	a := StartWithDefaultAccess(t, host, extra)
	AllowPlaintext(t, a.Node)
	return a
}

// AllowPlaintext lets callers without a trunk or an account call a node's gateway without TLS and SRTP.
func AllowPlaintext(t testing.TB, n *lab.Node) {
	t.Helper()
	must.Eventually(t, func() error {
		var access store.Access
		if err := n.Admin(t.Context(), http.MethodGet, "/sip/access", nil, &access); err != nil || !access.DirectRequireTLS {
			return err
		}
		access.DirectRequireTLS, access.DirectRequireSRTP = false, false
		return n.Admin(t.Context(), http.MethodPut, "/sip/access", access, nil)
	})
}

// StartWithDefaultAccess is StartApplianceOn without AllowPlaintext.
func StartWithDefaultAccess(t testing.TB, host, extra string) *Appliance {
	t.Helper()
	a := newAppliance(t)
	a.SIP, a.SIPTLS = strings.Replace(a.SIP, "127.0.0.1", host, 1), strings.Replace(a.SIPTLS, "127.0.0.1", host, 1)
	a.hasChild = true
	a.startNode(t, fmt.Sprintf(gatewayConfig, a.SIP, a.SIPTLS, a.Certificate.CertFile, a.Certificate.KeyFile)+"enabled = true\n"+extra)
	return a
}

// StartSeparately starts `sotto serve` without a gateway, and `sotto sip`.
func StartSeparately(t testing.TB) *Appliance {
	t.Helper()
	a := StartWithoutGateway(t)
	gateway := a.AddGateway(t, "")
	a.SIP, a.SIPTLS = gateway.SIP, gateway.SIPTLS
	return a
}

// StartWithoutGateway starts `sotto serve` without a gateway.
func StartWithoutGateway(t testing.TB) *Appliance {
	t.Helper()
	a := newAppliance(t)
	a.startNode(t, "")
	return a
}

// StartWithServices is StartWithoutGateway with a KMS and an identity service, which are ready.
func StartWithServices(t testing.TB, toml ...string) *Appliance {
	t.Helper()
	a := newAppliance(t)
	a.Node = lab.Start(t, lab.Config{Services: true, TOML: strings.Join(toml, "\n")}).Nodes[0]
	a.URL = a.Node.URL
	must.Succeed(t, lab.WaitForServices(must.Context(t), a.Node))
	return a
}

// AddGateway starts a separate gateway, and calls AllowPlaintext unless another one has a different database.
// The extra configuration continues the [sip] table.
func (a *Appliance) AddGateway(t testing.TB, extra string) *Gateway {
	t.Helper()
	g := startGateway(t, a.describeServer(t), a.Certificate, extra)
	if err := a.Admin(t.Context(), http.MethodGet, "/sip/access", nil, nil); err == nil || !strings.Contains(err.Error(), "separate databases") {
		AllowPlaintext(t, a.Node)
	}
	return g
}

func (a *Appliance) describeServer(t testing.TB) Server {
	t.Helper()
	token := must.Get(a.Ctl(t.Context(), "sip", "token"))(t)
	return Server{URL: a.URL, CAFile: filepath.Join(a.DataDir, "tls", "cert.pem"), GatewayToken: token}
}

// Server is an appliance or cluster that the test has started by itself.
type Server struct {
	URL, CAFile, OwnerToken, GatewayToken string
}

// StartGateway starts `sotto sip` for a server. The result has no Node.
func StartGateway(t testing.TB, server Server) *Appliance {
	t.Helper()
	a := Connect(t, server)
	gateway := startGateway(t, server, a.Certificate, "")
	a.SIP, a.SIPTLS = gateway.SIP, gateway.SIPTLS
	return a
}

// Connect returns an Appliance that can only create and join the meetings of a server.
func Connect(t testing.TB, server Server) *Appliance {
	t.Helper()
	a := newAppliance(t)
	a.URL, a.ownerToken = server.URL, server.OwnerToken
	return a
}

func newAppliance(t testing.TB) *Appliance {
	t.Helper()
	port := FreePort(t)
	return &Appliance{
		SIP: fmt.Sprintf("127.0.0.1:%d", port), SIPTLS: fmt.Sprintf("127.0.0.1:%d", port+1),
		Certificate: NewCertificate(t),
	}
}

func (a *Appliance) startNode(t testing.TB, toml string) {
	t.Helper()
	a.Node = lab.Start(t, lab.Config{TOML: toml, Manual: true}).Nodes[0]
	t.Cleanup(func() { must.Succeed(t, a.Stop()) })
	a.Start(t)
	a.URL = a.Node.URL
}

// Start starts the node again after Stop or Kill.
func (a *Appliance) Start(t testing.TB) {
	t.Helper()
	a.logOffset = len(a.Log())
	must.Succeed(t, a.Node.Start(must.Context(t)))
	if a.hasChild {
		a.AwaitOutput(t, gatewayReady)
	}
}

// Output returns what the node has written since its last start.
func (a *Appliance) Output() string { return a.Log()[a.logOffset:] }

// AwaitOutput waits until Output contains a text.
func (a *Appliance) AwaitOutput(t testing.TB, text string) {
	t.Helper()
	must.WaitFor(t, fmt.Sprintf("%q in the log", text), func() bool { return strings.Contains(a.Output(), text) })
}

// NewMeeting creates a room and a code for it.
func (a *Appliance) NewMeeting(t testing.TB) Meeting {
	t.Helper()
	room, err := client.OpenUnguardedMeeting(t.Context(), a.URL, appliancelab.InsecureTLS(), a.ownerToken)
	must.Succeed(t, err)
	return a.addCode(t, room)
}

// NewGuardedMeeting is NewMeeting for a room like those of the web client.
func (a *Appliance) NewGuardedMeeting(t testing.TB) Meeting {
	t.Helper()
	var room wire.Meeting
	var header []string
	if a.ownerToken != "" {
		header = []string{"Authorization", "Bearer " + a.ownerToken}
	}
	_, text := appliancelab.NewClient(nil).Send(t, http.MethodPost, a.URL+"/api/v1/meetings", `{"guarded":true,"encryption":"preferred"}`, header...)
	if json.Unmarshal([]byte(text), &room) != nil || !room.Guarded {
		t.Fatalf("create a guarded room: %s", text)
	}
	return a.addCode(t, room)
}

func (a *Appliance) addCode(t testing.TB, room wire.Meeting) Meeting {
	t.Helper()
	var reply wire.CodeReply
	status, text := appliancelab.NewClient(nil).Send(t, http.MethodPost, a.URL+"/api/v1/meetings/"+room.Room+"/code", "", "Authorization", "Bearer "+room.HostToken)
	if status >= http.StatusMultipleChoices || json.Unmarshal([]byte(text), &reply) != nil {
		t.Fatalf("create a meeting code: %d %s", status, text)
	}
	code := strings.ReplaceAll(reply.Code, "-", "")
	return Meeting{Meeting: room, Code: code, URI: "sip:" + code + "@" + a.SIP}
}

// CallAdmin sends a request to a path under /admin/v1/, and fails the test unless it succeeds. body
// and reply are JSON values, and may be nil.
func (a *Appliance) CallAdmin(t testing.TB, method, path string, body, reply any) {
	t.Helper()
	must.Succeed(t, a.Admin(must.Context(t), method, "/"+path, body, reply))
}

// Metric returns the value of a metric without labels.
func (a *Appliance) Metric(t testing.TB, name string) float64 {
	t.Helper()
	value, found := must.Get(a.Metrics(must.Context(t)))(t)[name]
	if !found {
		t.Fatalf("there is no metric %s", name)
	}
	return value
}
