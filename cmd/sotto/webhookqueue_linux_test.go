package main_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	standardwebhooks "github.com/standard-webhooks/standard-webhooks/libraries/go"

	"github.com/sotto-edge/sotto/control/webhook"
)

// Events that were queued before a kill arrive after the restart, and the specification's own library
// accepts them with either secret of a rotation.
func TestWebhooksSurviveAKill(t *testing.T) {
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
	sotto, dir := newBinary(t), tempDir(t)
	config := baseConfig + fmt.Sprintf("[kms]\ndomain = ''\n[identity]\ndomain = ''\n[[webhooks.endpoints]]\nname = 'crm'\nurl = %q\nsecrets_file = %q\nevents = ['meeting.started']\n",
		receiver.URL+"/hook?token=hunter2", writeFile(t, filepath.Join(t.TempDir(), "secrets"), strings.Join(secrets, "\n")))
	awaitState := func(want string) {
		waitFor(t, want, func() bool {
			out, _ := sotto.run("ctl", "-data", dir, "webhooks")
			return strings.Contains(strings.Join(strings.Fields(out), " "), want)
		})
	}

	first := sotto.serve(t, dir, config)
	newClient(t, nil).createAndJoin(first.URL, dir)
	awaitState("enabled 1 status 500")
	_ = first.cmd.Process.Kill()
	first.stop()
	if log := first.output(); !strings.Contains(log, "webhook: delivery failed") || strings.Contains(log, "hunter2") {
		t.Errorf("log:\n%s", log)
	}

	respond(http.StatusOK)
	second := sotto.serve(t, dir, config)
	awaitState("enabled 0")
	respond(http.StatusGone)
	if !slices.Equal(received, []string{"meeting.started"}) {
		t.Errorf("received %q", received)
	}
	newClient(t, nil).createAndJoin(second.URL, dir)
	awaitState("disabled 0 status 410")
	must(sotto.run("ctl", "-data", dir, "webhooks", "enable", "crm"))(t)
	awaitState("enabled 0")
}
