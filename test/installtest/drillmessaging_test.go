//go:build linux

package installtest

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/totp"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	gatewayAddress = "127.0.0.1:8447"
	inboundAddress = "127.0.0.1:8448"
	mailServer     = "127.0.0.25:25"
)

// drillUsers stay signed in throughout the drill, with their caches and connections.
type drillUsers struct {
	alice, bob, carol *messaging.Client // the administrator, a member and a compliance officer
	space             *messaging.Space  // Alice's, with Bob
	watcher           *messaging.Watcher
	gateway           *http.Client
	gatewayToken      string
	webhookURL        string
	mailAddress       string
}

// connectUser signs up if there is a code, and otherwise signs in on a new device.
func (d *drill) connectUser(t *testing.T, name, code string) *messaging.Client {
	signIn := func(ctx context.Context, c *identity.Client) (err error) {
		if code == "" {
			_, err = c.SignIn(ctx, wire.SignIn{Email: name + "@" + domain, Password: password})
		} else {
			_, err = c.SignUp(ctx, wire.SignUp{Email: name + "@" + domain, Name: name, Password: password, Code: code})
		}
		if refusal, ok := errors.AsType[*identity.Error](err); ok && refusal.Code == wire.CodeSecondFactorRequired {
			return enrollAuthenticator(ctx, c, name)
		}
		return err
	}
	cfg := messaging.Config{URL: "https://" + hostName, Transport: d.getServer(t).httpClient().Transport, SignIn: signIn}
	c := must.Get(messaging.Connect(must.Context(t), cfg))(t)
	t.Cleanup(func() { _ = c.Close() })
	return c
}

// enrollAuthenticator completes the first sign-in of a user of the public console.
func enrollAuthenticator(ctx context.Context, c *identity.Client, name string) error {
	step, err := c.BeginSignIn(ctx, wire.SignIn{Email: name + "@" + domain, Password: password})
	if err != nil {
		return err
	}
	offer, err := c.EnrollTOTP(ctx, step.SecondFactor.Flow)
	if err != nil {
		return err
	}
	key, err := totp.ParseKey(offer.Secret)
	if err == nil {
		_, err = c.SubmitFactor(ctx, wire.FactorResponse{Flow: offer.Flow, Code: key.Code(time.Now())})
	}
	return err
}

// inviteUser signs a user up with the code in the invitation's mail.
func (d *drill) inviteUser(t *testing.T, name string) *messaging.Client {
	d.getMachine(t).run(fmt.Sprintf("sotto ctl users invite %s@%s; sotto ctl users mail %[1]s@%[2]s", name, domain))
	text := d.mailbox.Take(t, name+"@"+domain, "/sign-up").Parts["text/plain"]
	code := regexp.MustCompile(`code=([\w-]+)`).FindStringSubmatch(text)
	if code == nil {
		t.Fatalf("the mail has no link:\n%s", text)
	}
	return d.connectUser(t, name, code[1])
}

func (u *drillUsers) signUp(t *testing.T, d *drill) {
	code := strings.Fields(d.machine.run("sotto ctl users invite --role member --role compliance carol@" + domain))[1] // never mailed
	u.alice, u.bob, u.carol = d.connectUser(t, "alice", ""), d.inviteUser(t, "bob"), d.connectUser(t, "carol", code)
	u.space = must.Get(u.alice.CreateGroup(must.Context(t), messaging.Group{Title: "Plans", Members: []string{u.bob.Account()}}))(t)
	u.watcher = must.Get(u.bob.Watch(t.Context(), nil))(t)
	t.Cleanup(u.watcher.Close)

	var integration struct{ ID string }
	must.Succeed(t, u.bob.Identity().Do(must.Context(t), http.MethodPost, "/v1/integrations", map[string]string{"name": "Tracker"}, &integration))
	u.gatewayToken = must.Get(u.bob.ApproveIntegration(must.Context(t), integration.ID))(t)
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(d.machine.run("cat " + drillData + "-services/content/gateway/cert.pem")))
	u.gateway = &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}, DisableKeepAlives: true}}
}

// awaitMessage waits until Bob's open connection delivers a text.
func (u *drillUsers) awaitMessage(t *testing.T, text string) {
	t.Helper()
	for ctx := must.Context(t); ; {
		if event, ok := must.Get(u.watcher.Next(ctx))(t).(*messaging.MessageEvent); ok && event.Message.Text == text {
			return
		}
	}
}

func (u *drillUsers) exchangeMessages(t *testing.T, word string) {
	file := messaging.NewFile("notes.txt", int64(len(word)))
	must.Succeed(t, u.space.Upload(must.Context(t), &file, strings.NewReader(word), nil))
	must.Get(u.space.Send(must.Context(t), messaging.Draft{Text: "budget " + word, Files: []messaging.File{file}}))(t)
	u.awaitMessage(t, "budget "+word)
	u.findMessage(t, u.bob, word)
}

// findMessage finds the message of exchangeMessages by search and by eDiscovery, and reads its file.
func (u *drillUsers) findMessage(t *testing.T, member *messaging.Client, word string) {
	var found messaging.Results
	must.Eventually(t, func() (err error) {
		if found, err = member.Search(t.Context(), messaging.Query{Text: "budget " + word}); err == nil && len(found.Hits) != 1 {
			err = fmt.Errorf("search: %+v", found)
		}
		return err
	})
	space := must.Get(member.Space(must.Context(t), u.space.ID()))(t)
	if content := must.Get(io.ReadAll(space.OpenFile(must.Context(t), found.Hits[0].Message.Files[0])))(t); string(content) != word {
		t.Errorf("the file has %q", content)
	}
	if page := must.Get(u.carol.Compliance().Search(must.Context(t), messaging.DiscoveryQuery{Text: "budget " + word}))(t); len(page.Records) != 1 {
		t.Errorf("eDiscovery: %+v", page)
	}
}

func (u *drillUsers) checkEarlierContent(t *testing.T, d *drill, word string) {
	u.findMessage(t, d.connectUser(t, "bob", ""), word)
	if alerts := must.Get(u.carol.Compliance().Alerts(must.Context(t), ""))(t); len(alerts) != 2 {
		t.Errorf("DLP alerts: %+v", alerts)
	}
}

func (u *drillUsers) leakSecret(t *testing.T) {
	leak := must.Get(u.space.Send(must.Context(t), messaging.Draft{Text: "the formula of " + forbiddenWord}))(t)
	must.WaitFor(t, "the deletion by the DLP provider", func() bool { return must.Get(u.space.Message(must.Context(t), leak.Sequence))(t).Deleted })
}

func (u *drillUsers) postThroughGateway(t *testing.T, word string) {
	url := "https://" + gatewayAddress + "/v1/spaces/" + u.space.ID() + "/messages"
	sendRequest(t, u.gateway, http.MethodPost, url, u.gatewayToken, `{"text": "deployed `+word+`"}`)
	u.awaitMessage(t, "deployed "+word)
}

// postThroughWebhook uses one URL in every phase, and verifies the certificate from ACME.
func (d *drill) postThroughWebhook(t *testing.T, word string) {
	if d.users.webhookURL == "" {
		d.users.webhookURL = must.Get(d.users.space.IncomingWebhooks().Create(must.Context(t), "Alerts"))(t).URL
	}
	dial := func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, inboundAddress)
	}
	client := &http.Client{Transport: &http.Transport{TLSClientConfig: d.getServer(t).tlsConfig(), DialContext: dial, DisableKeepAlives: true}}
	must.WaitFor(t, "the inbound service", func() bool {
		response, err := client.Get("https://" + hostName + "/readyz")
		return err == nil && response.Body.Close() == nil && response.StatusCode == http.StatusOK
	})
	sendRequest(t, client, http.MethodPost, d.users.webhookURL, "", `{"text": "alert `+word+`"}`)
	d.users.awaitMessage(t, "alert "+word)
}

// postByMail uses one address in every phase. The port is privileged.
func (u *drillUsers) postByMail(t *testing.T, word string) {
	suite.RequireTool(t, "swaks")
	if u.mailAddress == "" {
		u.mailAddress = must.Get(u.space.MailAddresses().Create(must.Context(t), "Inbox", []string{"*"}))(t).Address
	}
	run(t, "swaks", "--server", mailServer, "--tls", "--helo", "client.example", "--from", "ann@example.org", "--to", u.mailAddress,
		"--data", `From: ann@example.org\n\nmail `+word)
	u.awaitMessage(t, "mail "+word)
}

// workAfterBackup leaves the clients with tokens, keys, spaces and positions that the backup lacks.
func (u *drillUsers) workAfterBackup(t *testing.T) {
	ctx := must.Context(t)
	for _, c := range []*messaging.Client{u.alice, u.bob, u.alice, u.bob} {
		must.Get(c.Identity().AnotherKMSToken(ctx, must.Get(c.Identity().KMSToken(ctx))(t)))(t)
	}
	u.changeSpaces(t, "lost")
}

func (u *drillUsers) repeatLostWork(t *testing.T) { u.changeSpaces(t, "repeated") }

// changeSpaces rotates the group's key by a removal, and writes to the group and a direct conversation.
func (u *drillUsers) changeSpaces(t *testing.T, word string) {
	ctx, members := must.Context(t), u.space.Members()
	must.Succeed(t, members.Add(ctx, u.carol.Account()), members.Remove(ctx, u.carol.Account()))
	direct := must.Get(u.alice.OpenDirect(ctx, u.bob.Account()))(t)
	for i, space := range []*messaging.Space{u.space, u.space, direct} {
		must.Get(space.Send(ctx, messaging.Draft{Text: fmt.Sprint(word, i)}))(t)
		u.awaitMessage(t, fmt.Sprint(word, i))
	}
}
