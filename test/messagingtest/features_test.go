//go:build linux

package messagingtest

import (
	"bytes"
	"encoding/json"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	identitywire "github.com/sotto-edge/sotto/control/identity/wire"
	signalingwire "github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// callAppliance sends a request as an account, and returns the status.
func callAppliance(t *testing.T, lab *messaginglab.Lab, account *identity.Client, method, path string, in, out any) int {
	t.Helper()
	request := must.Get(http.NewRequestWithContext(must.Context(t), method, lab.URL+path, bytes.NewReader(must.Get(json.Marshal(in))(t))))(t)
	request.Header.Set("Content-Type", "application/json")
	response := must.Get(account.Appliance(lab.Transport).RoundTrip(request))(t)
	defer response.Body.Close()
	if out != nil {
		must.Succeed(t, json.NewDecoder(response.Body).Decode(out))
	}
	return response.StatusCode
}

// expectNoDialPad checks that all operations for telephone calls are refused.
func expectNoDialPad(t *testing.T, lab *messaginglab.Lab, c *messaging.Client, code string) {
	t.Helper()
	for operation, body := range map[string]map[string]string{
		"GET /phone": nil, "GET /phone/calls": nil, "POST /phone/calls": {"number": "201"}, "PATCH /phone/calls/any": {"action": "decline"},
	} {
		var problem wire.Problem
		method, path, _ := strings.Cut(operation, " ")
		if status := callAppliance(t, lab, c.Identity(), method, wire.BasePath+path, body, &problem); status != http.StatusForbidden || problem.Code != code {
			t.Errorf("%s: status %d and code %q, want %q", operation, status, problem.Code, code)
		}
	}
}

// Row AD3: the appliance enforces the switches that sotto ctl sets.
func TestFeatureSwitches(t *testing.T) {
	t.Parallel()
	lab := messaginglab.Start(t, "[recording]\nenabled = true\n")
	bob, email := must.Get(lab.SignUp(must.Context(t), "Bob", "member", "compliance"))(t), messaginglab.Email("Bob")
	ctl := func(args ...string) string {
		return must.Get(lab.Run(must.Context(t), append([]string{"ctl", "--config", lab.ConfigFile}, args...)...))(t)
	}
	renewTokens := func() {
		must.Get(bob.Identity().SignIn(must.Context(t), identitywire.SignIn{Email: email, Password: messaginglab.Password}))(t)
	}
	var meeting signalingwire.Meeting
	var joinToken signalingwire.TokenReply
	callAppliance(t, lab, bob.Identity(), http.MethodPost, "/api/v1/meetings", struct{}{}, &meeting)
	callAppliance(t, lab, bob.Identity(), http.MethodPost, "/api/v1/meetings/"+meeting.Room+"/token", signalingwire.TokenRequest{HostToken: meeting.HostToken}, &joinToken)
	join := func(cfg client.Config) *client.Client {
		cfg.URL, cfg.TLS, cfg.Name = lab.URL, lab.Transport.(*http.Transport).TLSClientConfig, "Bob"
		cfg.Plaintext = true
		c := must.Get(client.Join(must.Context(t), cfg))(t)
		t.Cleanup(func() { _ = c.Close() })
		return c
	}
	host, signedOutHost := join(client.Config{Token: joinToken.Token}), join(client.Config{Room: meeting.Room, HostToken: meeting.HostToken})
	awaitRefusal := func(text string, request func() error) {
		t.Helper()
		must.Eventually(t, func() error {
			if err := request(); err == nil || !strings.Contains(err.Error(), text) {
				return errors.Join(errors.New("want a refusal with "+text), err)
			}
			return nil
		})
	}

	ctl("groups", "create", "Interns")
	ctl("groups", "add", "Interns", email)
	ctl("features", "set", "--group", "Interns", "recording=off", "telephone=off", "files=off", "meetings=off")
	awaitRefusal("telephone is turned off", func() error { _, err := client.DialOut(must.Context(t), host, "+81312345678"); return err })
	awaitRefusal("recording is turned off", func() error { return host.StartRecording(must.Context(t)) })
	awaitRefusal("recording requires an account", func() error { return signedOutHost.StartRecording(must.Context(t)) })
	shown := ctl("features", "set", "--user", email, "recording=on", "files=inherit")
	if table := strings.Join(strings.Fields(shown), " "); !strings.Contains(table, "recording on on telephone inherit off messaging inherit on") {
		t.Errorf("ctl shows:\n%s", shown)
	}
	must.Succeed(t, host.StartRecording(must.Context(t)))
	must.Succeed(t, signedOutHost.StopRecording(must.Context(t)))

	renewTokens()
	if status := callAppliance(t, lab, bob.Identity(), http.MethodPost, "/api/v1/meetings", struct{}{}, nil); status != http.StatusForbidden {
		t.Errorf("creating a meeting: status %d", status)
	}
	expectNoDialPad(t, lab, bob, wire.CodeFeatureDisabled) // C13
	theirs := must.Get(lab.Admin.OpenDirect(must.Context(t), bob.Account()))(t)
	sent := sendFiles(t, theirs, uploadFile(t, theirs, "plan", []byte("plan"))).Files[0]
	his, file := must.Get(bob.OpenDirect(must.Context(t), lab.Admin.Account()))(t), messaging.NewFile("note", 4)
	expectCode(t, his.Upload(must.Context(t), &file, strings.NewReader("note"), nil), wire.CodeFeatureDisabled)
	_, err := downloadFile(t, his, sent)
	expectCode(t, err, wire.CodeFeatureDisabled)

	ctl("features", "set", "messaging=off")
	renewTokens()
	_, err = bob.Spaces(must.Context(t))
	expectCode(t, err, wire.CodeFeatureDisabled)
	if status := callAppliance(t, lab, bob.Identity(), http.MethodGet, wire.BasePath+"/holds", nil, nil); status != http.StatusOK {
		t.Errorf("a compliance officer lists holds: status %d", status)
	}
	must.Get(bob.Services().List(must.Context(t)))(t)
	for _, service := range []string{wire.DiscoveryService, wire.ArchiveService} {
		if err := bob.Services().Call(must.Context(t), service, "search", nil, nil); !errors.Is(err, messaging.ErrNoConsent) {
			t.Errorf("a compliance officer calls %s: %v, want only the lack of consent", service, err)
		}
	}
	expectCode(t, bob.Services().Call(must.Context(t), "search", "search", nil, nil), wire.CodeFeatureDisabled)
}
