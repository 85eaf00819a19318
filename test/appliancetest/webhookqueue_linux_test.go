package appliancetest

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/sotto-edge/sotto/control/webhook"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Events that were queued before a kill arrive after the restart, and the specification's own library
// accepts them with either secret of a rotation.
func TestWebhooksSurviveAKill(t *testing.T) {
	suite.Require(t, suite.Appliance)
	t.Parallel()
	secrets := []string{webhook.NewSecret([32]byte{1}), webhook.NewSecret([32]byte{2})}
	var (
		mu       sync.Mutex
		status   = http.StatusInternalServerError
		received []string
	)
	receiver := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		for _, secret := range secrets {
			if verifier, err := standardwebhooks.NewWebhook(secret); err != nil || verifier.Verify(body, r.Header) != nil {
				t.Errorf("invalid signature %q", r.Header.Get("Webhook-Signature"))
			}
		}
		var event struct{ Type string }
		mu.Lock()
		defer mu.Unlock()
		if w.WriteHeader(status); json.Unmarshal(body, &event) == nil && status == http.StatusOK {
			received = append(received, event.Type)
		}
	}))
	defer receiver.Close()
	respond := func(with int) {
		mu.Lock()
		defer mu.Unlock()
		status = with
	}
	dir := lab.TempDir(t)
	config := fmt.Sprintf("[[webhooks.endpoints]]\nname = 'crm'\nurl = %q\nsecrets_file = %q\nevents = ['meeting.started']\n",
		receiver.URL+"/hook?token=hunter2", lab.WriteFile(t, "secrets", strings.Join(secrets, "\n")))
	awaitState := func(want string) {
		must.WaitFor(t, want, func() bool {
			out, _ := lab.RunCombined(t, "ctl", "-data", dir, "webhooks")
			return strings.Contains(strings.Join(strings.Fields(out), " "), want)
		})
	}

	first := appliancelab.Start(t, lab.Config{DataDir: dir, TOML: config})
	appliancelab.NewClient(nil).CreateAndJoin(t, first.URL, first.ReadOwnerToken(t))
	awaitState("enabled 1 status 500")
	must.Succeed(t, first.Kill())
	if log := first.Log(); !strings.Contains(log, "webhook: delivery failed") || strings.Contains(log, "hunter2") {
		t.Errorf("log:\n%s", log)
	}

	respond(http.StatusOK)
	second := appliancelab.Start(t, lab.Config{DataDir: dir, TOML: config})
	awaitState("enabled 0")
	respond(http.StatusGone)
	if !slices.Equal(received, []string{"meeting.started"}) {
		t.Errorf("received %q", received)
	}
	appliancelab.NewClient(nil).CreateAndJoin(t, second.URL, second.ReadOwnerToken(t))
	awaitState("disabled 0 status 410")
	must.Get(lab.RunCombined(t, "ctl", "-data", dir, "webhooks", "enable", "crm"))(t)
	awaitState("enabled 0")
}
