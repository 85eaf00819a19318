package phonetest

import (
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/client/kmstrust"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/rogueconnector"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func joinRequiredMeeting(t *testing.T, a *siptest.Appliance) (siptest.Meeting, *siptest.Host) {
	t.Helper()
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, client.E2EEPreferred)
	must.Succeed(t, client.EncryptionOf(host.Client).SetPolicy(t.Context(), wire.EncryptionRequired, false))
	return m, host
}

// awaitConnector returns the connector among a client's members, once it is verified.
func awaitConnector(t *testing.T, c *client.Client) (connector client.GroupMember) {
	t.Helper()
	must.WaitFor(t, "a verified connector", func() bool {
		members := client.EncryptionOf(c).Status().Members
		i := slices.IndexFunc(members, func(m client.GroupMember) bool {
			return m.Connector != "" && m.Certification.State != client.CertificationChecking
		})
		if i >= 0 {
			connector = members[i]
		}
		return i >= 0
	})
	return connector
}

var (
	certified   = client.Certification{State: client.CertificationCertified, Organization: "localhost", Basis: "server"}
	uncertified = client.Certification{State: client.CertificationUncertified}
)

// Rows ME7 and ME9. The gateway shares no file with the appliance, and reaches only its HTTPS port.
func TestSeparateGatewayIsCertified(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := siptest.StartWithServices(t)
	gateway := a.AddGateway(t, "")
	a.SIP = gateway.SIP
	expectCall := func(when string, want client.Certification) {
		t.Helper()
		m, host := joinRequiredMeeting(t, a)
		defer host.Close()
		phone := siptest.StartPhone(t, siptest.PhoneConfig{})
		phone.Call(t, m.URI)
		must.Succeed(t, client.AdmitTelephones(t.Context(), host.Client, host.AwaitKnock(t).Knock))
		checkTwoWayAudio(t, host, phone.Heard())
		if got := awaitConnector(t, host.Client).Certification; got != want {
			t.Errorf("%s: %+v", when, got)
		}
		phone.Command(t, "hangup", "")
		phone.AwaitEvent(t, "CALL_CLOSED")
	}
	expectCall("before the approval", uncertified)

	gateway.AwaitOutput(t, "connector not approved")
	command := strings.Fields(regexp.MustCompile(`sotto kms (approve .*) --officer-file FILE`).FindStringSubmatch(gateway.Output())[1])
	officers := appliancelab.OfficerFlags(t, a.DataDir)
	for i, want := range []string{"another officer", "is approved as"} {
		if out := appliancelab.RunKMS(t, a.DataDir, append(command, officers[i])...); !strings.Contains(out, want) {
			t.Errorf("officer %d: %s", i+1, out)
		}
	}
	expectCall("after the approval", certified)

	appliancelab.RunKMS(t, a.DataDir, "consent", "telephone", "off")
	expectCall("after the withdrawal", uncertified)

	for _, officer := range officers {
		appliancelab.RunKMS(t, a.DataDir, append(command, officer)...)
	}
	expectCall("after a new approval", certified)
	appliancelab.RunKMS(t, a.DataDir, "seal")
	expectCall("while the KMS is sealed", certified)
}

// Row ME9: a Go host gives the keys to no forgery, and a secret only to a certified connector.
func TestGoHostVerifiesConnectors(t *testing.T) {
	a := siptest.StartWithServices(t)
	keyFile := filepath.Join(t.TempDir(), "service.key")
	appliancelab.ApproveConnector(t, a.DataDir, "telephone", keyFile, "")
	token := strings.TrimSpace(must.Get(a.Ctl(t.Context(), "sip", "token"))(t))
	var service struct{ Roots [][]byte }
	_, text := appliancelab.NewClient(nil).Send(t, http.MethodGet, a.URL+"/api/v1/identity", "")
	must.Succeed(t, json.Unmarshal([]byte(text), &service))
	sum := sha256.Sum256(append([]byte("localhost\x00"), service.Roots[0]...))
	fingerprint, byLink := base64.RawURLEncoding.EncodeToString(sum[:16]), certified
	byLink.Basis = "fingerprint"
	source := kmstrust.Source{URL: a.URL, HTTP: &http.Client{Transport: &http.Transport{TLSClientConfig: appliancelab.InsecureTLS()}}}
	if chain, err := source.FetchChain(t.Context(), must.Get(source.Fetch(t.Context()))(t)); err != nil || len(chain) != 1 {
		t.Errorf("the chain for a certificate without one: %d, %v", len(chain), err)
	}
	for _, kind := range []string{rogueconnector.Genuine, rogueconnector.None, rogueconnector.Forged, rogueconnector.Stolen} {
		t.Run(kind, func(t *testing.T) {
			m, host := joinRequiredMeeting(t, a)
			var connector *client.Client
			var member *connectorauth.Member
			joined := make(chan error, 1)
			go func() {
				var err error
				connector, member, err = rogueconnector.Join(t.Context(), rogueconnector.Config{
					URL: a.URL, GatewayToken: token, Room: m.Room, TLS: appliancelab.InsecureTLS(), KeyFile: keyFile, Certificate: kind,
				})
				joined <- err
			}()
			must.Succeed(t, client.AdmitTelephones(t.Context(), host.Client, host.AwaitKnock(t).Knock))
			must.Succeed(t, <-joined)
			defer connector.Close()
			encryption := client.EncryptionOf(host.Client)

			if kind == rogueconnector.Forged || kind == rogueconnector.Stolen {
				must.WaitFor(t, "an alarm", func() bool { return encryption.Status().AlarmCounts[client.AlarmCertificate] > 0 })
				must.WaitFor(t, "the refusal", func() bool { return len(host.Waiting()) > 0 })
				if status := encryption.Status(); len(status.KeyHolders) != 1 || client.EncryptionOf(connector).Status().Epoch != 0 {
					t.Errorf("%+v", status)
				}
				return
			}
			got := awaitConnector(t, host.Client)
			sealed, err := client.SealForConnector(t.Context(), host.Client, got.Participant, "stream key", []byte("secret"))
			if kind == rogueconnector.None {
				if got.Certification != uncertified || !errors.Is(err, client.ErrUncertified) {
					t.Errorf("%+v, %v", got, err)
				}
				return
			}
			must.Succeed(t, err)
			must.Succeed(t, client.EncryptionOf(connector).Wait(t.Context()))
			if secret, err := member.Open("stream key", sealed); got.Certification != certified || string(secret) != "secret" {
				t.Errorf("%+v, %q, %v", got, secret, err)
			}

			// Later joiners verify it too, by the fingerprint in their link if it has one.
			for fragment, want := range map[string]client.Certification{"": certified, "#id=" + fingerprint: byLink, "#id=AAAAAAAAAAAAAAAAAAAAAA": uncertified} {
				guest := must.Get(client.Join(t.Context(), client.Config{URL: a.URL + "/" + fragment, Room: m.Room, Name: "Ben", TLS: appliancelab.InsecureTLS(), E2EE: client.E2EERequired}))(t)
				if got := awaitConnector(t, guest).Certification; got != want {
					t.Errorf("link %q: %+v", fragment, got)
				}
				must.Succeed(t, guest.Close())
			}
		})
	}
}
