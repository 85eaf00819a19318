//go:build linux

package messagingtest

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// dlpProvider asks to delete what contains its word, in the text or in a file.
type dlpProvider struct {
	t      *testing.T
	word   string
	key    atomic.Value // []byte
	outage atomic.Bool
}

func (p *dlpProvider) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, err := io.ReadAll(r.Body)
	if err != nil || p.outage.Load() {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	mac := hmac.New(sha256.New, p.key.Load().([]byte)) // Standard Webhooks
	fmt.Fprintf(mac, "%s.%s.%s", r.Header.Get("Webhook-Id"), r.Header.Get("Webhook-Timestamp"), body)
	var request struct {
		Text  string
		Files []struct{ Content []byte }
	}
	if r.Header.Get("Webhook-Signature") != "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)) || json.Unmarshal(body, &request) != nil {
		p.t.Errorf("wrong signature or body: %v %s", r.Header, body)
	}
	for _, f := range request.Files {
		request.Text += string(f.Content)
	}
	if strings.Contains(request.Text, p.word) {
		fmt.Fprint(w, `{"action": "delete", "rule": "code-name"}`)
	} else {
		fmt.Fprint(w, `{"action": "allow"}`)
	}
}

func addDLPProvider(t *testing.T, lab *messaginglab.Lab, name, word string, flags ...string) *dlpProvider {
	t.Helper()
	p := &dlpProvider{t: t, word: word}
	server := httptest.NewTLSServer(p)
	t.Cleanup(server.Close)
	roots := filepath.Join(t.TempDir(), "roots")
	must.Succeed(t, os.WriteFile(roots, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o600))
	secret := must.Get(lab.Run(must.Context(t), append([]string{"content", "dlp", "set", name, server.URL, "-roots", roots, "--config", lab.ConfigFile}, flags...)...))(t)
	p.key.Store(must.Get(base64.StdEncoding.DecodeString(strings.TrimPrefix(strings.TrimSpace(secret), "whsec_")))(t))
	return p
}

func awaitAlerts(t *testing.T, officer *messaging.Client, want ...string) {
	t.Helper()
	ctx := must.Context(t)
	must.Succeed(t, must.Poll(ctx, func() error {
		alerts, err := officer.Compliance().Alerts(ctx, "")
		var got []string
		for _, a := range alerts {
			got = append(got, fmt.Sprintf("%s %s %d.%d %s", a.Provider, a.Action, a.Sequence, a.Revision, a.Rule))
		}
		if err == nil && !slices.Equal(got, want) {
			err = fmt.Errorf("alerts %q, want %q", got, want)
		}
		return err
	}))
}

// DL1, DL2: several providers get signed plaintext, and their verdicts flag or delete messages with an
// alert. An outage of one delays no other and loses no check, also across a crash.
func TestDataLossPrevention(t *testing.T) {
	t.Parallel()
	var announced atomic.Int64
	receiver := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if body, _ := io.ReadAll(r.Body); strings.Contains(string(body), `"dlp.alert"`) && strings.Contains(string(body), `"rule":"code-name"`) {
			announced.Add(1)
		}
	}))
	t.Cleanup(receiver.Close)
	lab := messaginglab.Start(t, fmt.Sprintf("[webhooks]\nurls = [%q]\n", receiver.URL))
	alice, carol := lab.Admin, must.Get(lab.SignUp(must.Context(t), "Carol", "compliance"))(t)
	space := must.Get(alice.CreateGroup(must.Context(t), messaging.Group{Title: "Plans"}))(t)
	if out, err := lab.Run(must.Context(t), "content", "dlp", "set", "plain", "http://dlp.invalid/", "--config", lab.ConfigFile); err == nil || !strings.Contains(out, "https") {
		t.Errorf("a URL without TLS: %v %s", err, out)
	}
	send(t, space, "vexmoor before the provider was added")
	addDLPProvider(t, lab, "strict", "vexmoor", "-may-delete")
	monitor := addDLPProvider(t, lab, "monitor", "plinthar")
	must.Succeed(t, lab.EnableService(must.Context(t), wire.DLPService))

	flagged := send(t, space, "about plinthar")
	want := []string{fmt.Sprintf("monitor flag %d.0 code-name", flagged.Sequence)}
	awaitAlerts(t, carol, want...)

	monitor.outage.Store(true)
	hidden := must.Get(space.Edit(must.Context(t), send(t, space, "plinthar, briefly"), messaging.Draft{Text: "harmless"}))(t)
	leak := sendFiles(t, space, uploadFile(t, space, "notes.txt", []byte("the vexmoor formula")))
	want = append(want, fmt.Sprintf("strict delete %d.0 code-name", leak.Sequence))
	awaitAlerts(t, carol, want...)
	if m := must.Get(space.Message(must.Context(t), leak.Sequence))(t); !m.Deleted || !m.DeletedByRule {
		t.Errorf("not deleted: %+v", m)
	}
	if metrics := must.Get(lab.Metrics(must.Context(t)))(t); !strings.Contains(metrics, "sotto_messaging_dlp_pending_changes ") || strings.Contains(metrics, "dlp_pending_changes 0") {
		t.Error("the metrics show no backlog")
	}
	expectNoSecrets(t, lab, map[string][]byte{"text": []byte("plinthar"), "file": []byte("vexmoor")}, space.ID())

	must.Succeed(t, lab.Kill())
	monitor.outage.Store(false)
	must.Succeed(t, lab.Restart(must.Context(t)))
	awaitAlerts(t, carol, append(want, fmt.Sprintf("monitor flag %d.0 code-name", hidden.Sequence))...)
	expectTexts(t, space, "vexmoor before the provider was added", flagged.Text, "harmless")
	must.Eventually(t, func() error {
		if announced.Load() < 3 {
			return errors.New("an alert has no webhook")
		}
		return nil
	})
	expectOutput(t, must.Get(runAsOfficer(t, lab, "Carol", "alerts"))(t), `"provider":"strict","action":"delete"`, alice.Account())
	_, err := alice.Compliance().Alerts(must.Context(t), "")
	expectCode(t, err, wire.CodeForbidden)

	must.Get(lab.Run(must.Context(t), "content", "dlp", "remove", "monitor", "--config", lab.ConfigFile))(t)
	must.Eventually(t, func() error {
		if feeds, err := carol.Compliance().Feeds(must.Context(t)); err != nil || len(feeds) != 1 || feeds[0].Name != "dlp/strict" {
			return errors.Join(err, fmt.Errorf("feeds: %+v", feeds))
		}
		return nil
	})
	withdrawConsent(t, lab, wire.DLPService, "dlp", alice, space)
}
