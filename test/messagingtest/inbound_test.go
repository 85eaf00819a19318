//go:build linux

package messagingtest

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/kms"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/envelope"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/messaging/slackformat"
	"github.com/sotto-edge/sotto/internal/auth/certfile"
	"github.com/sotto-edge/sotto/internal/auth/servicekey"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/kms/door"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// webhookSender posts to incoming webhooks, and verifies the certificate.
type webhookSender struct {
	t      *testing.T
	client *http.Client
}

func newWebhookSender(t *testing.T, rootsFile string) webhookSender {
	trust := &tls.Config{RootCAs: must.Get(certfile.LoadPool(rootsFile))(t)}
	return webhookSender{t, &http.Client{Transport: &http.Transport{TLSClientConfig: trust, DisableKeepAlives: true}}}
}

func startWithInbound(t *testing.T) (*messaginglab.Lab, webhookSender) {
	site := messaginglab.Start(t, fmt.Sprintf("[messaging]\ninbound_listen = %q\n", lab.ReserveAddress(t)))
	return site, newWebhookSender(t, tlscert.CertFile(datadir.TLS(site.DataDir)))
}

// check compares the status, the body and any Retry-After of a response.
func (s webhookSender) check(want, url, body string) error {
	contentType := "application/json"
	if strings.HasPrefix(body, "payload=") {
		contentType = "application/x-www-form-urlencoded"
	}
	response, err := s.client.Post(url, contentType, strings.NewReader(body))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	if got := strings.TrimSpace(fmt.Sprintf("%d %s %s", response.StatusCode, text, response.Header.Get("Retry-After"))); got != want {
		return fmt.Errorf("%.40s: got %q, want %q", body, got, want)
	}
	return err
}

func (s webhookSender) expect(want, url, body string) {
	s.t.Helper()
	must.Succeed(s.t, s.check(want, url, body))
}

func (s webhookSender) await(want, url, body string) {
	s.t.Helper()
	must.Eventually(s.t, func() error { return s.check(want, url, body) })
}

// awaitReady uses none of the webhook's rate limit.
func (s webhookSender) awaitReady(hook messaging.IncomingWebhook) {
	s.t.Helper()
	origin, _, _ := strings.Cut(hook.URL, wire.InboundPath)
	s.await("200 ok", origin+"/readyz", "")
}

func readLastMessage(t *testing.T, space *messaging.Space) messaging.Message {
	t.Helper()
	messages, _, err := space.History(must.Context(t), messaging.Page{Limit: 1})
	must.Succeed(t, err)
	return messages[0]
}

// connectAsInbound uses the only secret that the inbound service stores.
func connectAsInbound(t *testing.T, site *messaginglab.Lab, domain string) *kms.Client {
	dir, dial := datadir.Inbound(site.DataDir), door.Dial(datadir.KMSSocket(datadir.KMS(site.DataDir)))
	account := must.Get(servicekey.Read(servicekey.Locate(dir)))(t)[0]
	key, issueToken, err := kms.ServiceCredentials(domain, account.Name, account.Type, must.Get(os.ReadFile(filepath.Join(dir, datadir.InboundKey)))(t))
	must.Succeed(t, err)
	client := must.Get(kms.New(kms.Config{
		Domain: domain, Client: "test", Key: key, Token: issueToken, Roots: must.Get(certfile.LoadPool(datadir.KMSCertificate(site.DataDir)))(t),
		Dial: func(ctx context.Context) (kms.Conn, error) { return dial(ctx) },
	}))(t)
	t.Cleanup(func() { _ = client.Close() })
	return client
}

// checkInboundIsolation gives the service's key and a webhook's secret the ciphertext of a member too.
func checkInboundIsolation(t *testing.T, site *messaginglab.Lab, space *messaging.Space, hook messaging.IncomingWebhook) {
	ctx, resource := must.Context(t), fetchResource(t, site.Admin, space)
	stored := fetchStored(t, site, site.Admin, send(t, space, "for members only"))
	service := connectAsInbound(t, site, resource.URI.Host)
	_, own, err := service.Sources(resource.URI).FetchKey(ctx, path.Base(hook.URL))
	must.Succeed(t, err)

	refusals := map[string]error{}
	_, refusals["the members' key"] = service.Key(ctx, resource.Current)
	_, refusals["all keys"] = service.ResourceKeys(ctx, resource.URI, time.Time{}, time.Time{}, 0)
	_, refusals["the members"] = service.Resource(ctx, resource.URI)
	_, refusals["a new current key"] = service.CreateKeys(ctx, 1, resource.URI)
	_, refusals["its key as the current one"] = service.BindKey(ctx, own.URI, resource.URI)
	_, refusals["a role"] = service.Authorize(ctx, resource.URI, kmswire.Moderator, stored.Sender)
	for request, err := range refusals {
		if !errors.Is(err, kmswire.Refuse(kmswire.StatusForbidden, "")) {
			t.Errorf("the service asked for %s: %v", request, err)
		}
	}
	in := envelope.Context{Purpose: envelope.ForMessage, Resource: resource.URI.String(), Key: stored.Content.Key, Sender: stored.Sender, Message: stored.ID}
	members := must.Get(site.Admin.KMS().Key(ctx, resource.Current))(t)
	must.Succeed(t, envelope.Open(members.Material.Expose(), in, stored.Content.Data, &envelope.Message{}))
	if envelope.Open(own.Material.Expose(), in, stored.Content.Data, &envelope.Message{}) == nil {
		t.Error("the webhook's key decrypts a member's message")
	}

	in.Key, in.Message = own.URI.String(), "under-the-webhook-key"
	forged := wire.Sealed{Key: in.Key, Data: must.Get(envelope.Seal(own.Material.Expose(), in, envelope.Message{Text: "forged"}))(t)}
	var state wire.Space
	request(t, site, site.Admin, http.MethodGet, "/spaces/"+space.ID(), nil, &state)
	request(t, site, site.Admin, http.MethodPost, "/spaces/"+space.ID()+"/messages", wire.NewMessage{ID: in.Message, Epoch: state.Epoch, Content: forged}, nil)
	if m := readLastMessage(t, space); m.ID != in.Message || !errors.Is(m.Err, messaging.ErrUnreadable) {
		t.Errorf("a member's message under the webhook's key: %+v", m)
	}
}

// A secret URL accepts Slack's format without any consent, and the service that
// receives it can neither read nor write a member's message (BT7).
func TestIncomingWebhook(t *testing.T) {
	t.Parallel()
	site, sender := startWithInbound(t)
	ctx, alice := must.Context(t), site.Admin
	bob := must.Get(site.SignUp(ctx, "Bob"))(t)
	space := must.Get(alice.CreateGroup(ctx, messaging.Group{Title: "Operations", Members: []string{bob.Account()}}))(t)
	hooks := space.IncomingWebhooks()
	hook := must.Get(hooks.Create(ctx, "Alerts"))(t)
	sender.awaitReady(hook)

	var cases struct{ Bodies []json.RawMessage }
	must.Succeed(t, json.Unmarshal(must.Get(os.ReadFile("testdata/slack-webhook.json"))(t), &cases))
	watcher := watch(t, bob, nil)
	for i, want := range []string{"Deployed", "FIRING", "x"} {
		sender.expect("200 ok", hook.URL, string(cases.Bodies[i]))
		expectOutput(t, awaitText(t, watcher).Message.Text, want)
	}
	sender.expect("200 ok", hook.URL, "payload="+url.QueryEscape(`{"text": "qzvxdiskisfull", "username": "Bob"}`))
	first := readLastMessage(t, space)
	if !strings.HasPrefix(first.Sender, hook.ID+"@") || first.Text != "qzvxdiskisfull" || *first.Webhook != (messaging.WebhookSender{Name: "Alerts", Username: "Bob"}) {
		t.Errorf("the message: %+v", first)
	}
	sender.expect("400 invalid_payload", hook.URL, `{"text": "qzvxdiskisfull`)
	sender.expect("400 no_text", hook.URL, `{}`)
	sender.expect("413 payload_too_large", hook.URL, strings.Repeat(" ", slackformat.MaxBodyBytes+1))
	sender.expect("404 no_service", hook.URL+"A", `{"text": "a"}`)
	checkInboundIsolation(t, site, space, hook)
	expectNoSecrets(t, site, map[string][]byte{"body": []byte(first.Text), "secret": []byte(path.Base(hook.URL))}, first.ID)

	ctx = must.Context(t)
	ofBob := must.Get(reopenSpace(t, bob, space).IncomingWebhooks().Create(ctx, "Builds"))(t)
	must.Succeed(t, space.Members().Remove(ctx, bob.Account()))
	sender.expect("200 ok", hook.URL, `{"text": "after Bob"}`)
	key := parseKeyOf(t, site, alice, readLastMessage(t, space))
	if expectKeyRefused(t, bob, key); key == parseKeyOf(t, site, alice, first) {
		t.Error("the webhook still uses a key that a former member has")
	}
	sender.expect("403 action_prohibited", ofBob.URL, `{"text": "a"}`)
	if all := must.Get(hooks.List(ctx))(t); len(all) != 2 || !slices.ContainsFunc(all, func(w messaging.IncomingWebhook) bool { return w.Paused }) {
		t.Errorf("the webhooks: %+v", all)
	}
	resumed := must.Get(hooks.Regenerate(ctx, ofBob.ID))(t)
	must.Succeed(t, hooks.Rename(ctx, ofBob.ID, "ビルド"))
	sender.expect("404 no_service", ofBob.URL, `{"text": "a"}`)
	sender.expect("200 ok", resumed.URL, `{"text": "a"}`)
	expectOutput(t, readLastMessage(t, space).Webhook.Name, "ビルド")

	must.Get(site.Ctl(ctx, "messaging", "spaces", "archive", first.Space))(t)
	sender.expect("410 channel_is_archived", hook.URL, `{"text": "a"}`)
	expectOutput(t, must.Get(site.Run(ctx, "kms", "webhooks", "--config", site.ConfigFile))(t), hook.ID, first.Space, "ビルド")
	must.Get(site.Run(ctx, "kms", "webhooks", "remove", hook.ID, "--config", site.ConfigFile))(t)
	must.Succeed(t, hooks.Delete(ctx, resumed.ID))
	sender.expect("404 no_service", hook.URL, `{"text": "a"}`)
	sender.expect("404 no_service", resumed.URL, `{"text": "a"}`)
	_, ofDeleted := createWebhook(t, alice)
	runCtl(t, site, "messaging", "spaces", "delete", "--yes", path.Base(path.Dir(ofDeleted.URL)))
	sender.expect("404 no_service", ofDeleted.URL, `{"text": "a"}`)
	must.WaitFor(t, "the counter", func() bool {
		return strings.Contains(must.Get(site.Metrics(ctx))(t), `sotto_inbound_requests_total{outcome="ok"} 6`)
	})
}
