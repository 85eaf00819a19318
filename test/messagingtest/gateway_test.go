//go:build linux

package messagingtest

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/feature/messaging/content/gateway"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// curlClient calls the gateway with curl.
type curlClient struct {
	t                 *testing.T
	url, roots, token string
}

// call returns the status, which is "000" without a response, and the body.
func (c curlClient) call(path string, flags ...string) (status, body string) {
	flags = append(flags, "-s", "--noproxy", "*", "--cacert", c.roots, "--oauth2-bearer", c.token, "-w", "%{http_code}", c.url+"/v1"+path)
	out, err := exec.CommandContext(must.Context(c.t), "curl", flags...).Output()
	if len(out) < 3 {
		c.t.Fatalf("curl: %v", err)
	}
	return string(out[len(out)-3:]), string(out[:len(out)-3])
}

func (c curlClient) expect(want, path string, flags ...string) string {
	c.t.Helper()
	status, body := c.call(path, flags...)
	if status != want {
		c.t.Fatalf("%s: got %s %s, want %s", path, status, body, want)
	}
	return body
}

func (c curlClient) await(want string) {
	c.t.Helper()
	must.Eventually(c.t, func() error {
		if status, body := c.call("/spaces"); status != want {
			return fmt.Errorf("got %s %s, want %s", status, body, want)
		}
		return nil
	})
}

func decodeJSON[T any](t *testing.T, text string) (value T) {
	t.Helper()
	must.Succeed(t, json.Unmarshal([]byte(text), &value))
	return value
}

// An integration needs consent (BT5) and its user's approval (BT8), has that user's rights (BT2), and
// can be denied (BT6).
// Requirement P4.
func TestGateway(t *testing.T) {
	t.Parallel()
	suite.RequireTool(t, "curl")
	address := lab.ReserveAddress(t)
	receiver := startWebhookReceiver(t)
	site := messaginglab.Start(t, receiver.toml+fmt.Sprintf("gateway_listen = %q\n", address))
	ctx, alice, dir := must.Context(t), site.Admin, datadir.Content(site.DataDir)
	bob := must.Get(site.SignUp(ctx, "Bob"))(t)
	passwordFile := filepath.Join(t.TempDir(), "password")
	must.Succeed(t, os.WriteFile(passwordFile, []byte(messaginglab.Password+"\n"), 0o600))
	runApps := func(user, secretFile string, args ...string) string {
		flags := []string{"apps", "--server", site.URL, "--server-roots", tlscert.CertFile(datadir.TLS(site.DataDir)), "--user", user, "--secret-file", secretFile}
		return strings.TrimSpace(must.Get(site.Run(ctx, append(flags, args...)...))(t))
	}
	asBob := func(args ...string) string { return runApps(messaginglab.Email("Bob"), passwordFile, args...) }
	integration := asBob("register", "Tracker")
	if _, err := bob.ApproveIntegration(ctx, integration); !errors.Is(err, messaging.ErrNoConsent) {
		t.Errorf("approval without consent: %v", err)
	}
	must.Succeed(t, site.EnableService(ctx, wire.GatewayService))
	api := curlClient{t, "https://" + address, tlscert.CertFile(filepath.Join(dir, "gateway")), asBob("approve", integration)}

	if me := decodeJSON[gateway.Person](t, api.expect("200", "/me")); me.Account != bob.Account() {
		t.Errorf("the token acts for %+v", me)
	}
	plain := api // row TR1
	plain.url = "http://" + address
	plain.expect("400", "/me")
	forged := api
	forged.token = api.token[:len(api.token)-32] + strings.Repeat("a", 32)
	forged.expect("401", "/me")
	if !strings.Contains(forged.expect("200", "/openapi.json"), "send-message") {
		t.Error("the description lacks send-message")
	}
	refused := expectRefusals(t, listDescribedProbes(t, api.expect("200", "/openapi.json")), func(t *testing.T, method, path, body string) (int, string) {
		status, response := api.call(strings.TrimPrefix(path, "/v1"), "-X", method, "--json", body)
		return decodeJSON[int](t, status), response
	})
	if counted := sumMetric(t, site, "sotto_messaging_gateway_api_unknown_input_total"); counted != refused {
		t.Errorf("%d of %d refusals were counted", counted, refused)
	}
	private := must.Get(alice.CreateGroup(ctx, messaging.Group{}))(t)
	api.expect("404", "/spaces/"+private.ID()+"/messages")
	group := must.Get(alice.CreateGroup(ctx, messaging.Group{Title: "Blorvanitz", Members: []string{bob.Account()}, Moderated: true}))(t)
	path := "/spaces/" + group.ID()
	hook := decodeJSON[messaging.Webhook](t, api.expect("200", "/webhooks", "--json", `{"url":"`+receiver.url+`","events":["message.created"]}`))
	question := send(t, group, "zimtraloque")
	receiver.expect(t, hook.Secret, wire.MessageCreated, question.Sequence)
	if body := api.expect("200", path+"/messages") + api.expect("200", "/spaces"); !strings.Contains(body, "zimtraloque") || !strings.Contains(body, "Blorvanitz") {
		t.Errorf("messages and spaces: %s", body)
	}
	sent := decodeJSON[gateway.Message](t, api.expect("200", path+"/messages", "--json", `{"text":"draft"}`))
	item := fmt.Sprintf("%s/messages/%d", path, sent.Sequence)
	api.expect("200", item, "-X", "PUT", "--json", `{"text":"<@`+alice.Account()+`> fronzelgawk"}`)
	api.expect("204", item+"/reactions", "-X", "PUT", "--json", `{"emoji":["👍"]}`)
	if m := must.Get(group.Message(ctx, sent.Sequence))(t); m.Sender != bob.Account() || !strings.HasSuffix(m.Text, "fronzelgawk") || len(m.Accounts) != 1 || len(m.Reactions) != 1 {
		t.Errorf("Alice reads %+v", m)
	}
	attached := decodeJSON[gateway.Message](t, api.expect("200", path+"/files?name=a.txt", "--data-binary", "plimquorfet"))
	stored := must.Get(io.ReadAll(group.OpenFile(ctx, must.Get(group.Message(ctx, attached.Sequence))(t).Files[0])))(t)
	if got := api.expect("200", fmt.Sprintf("%s/messages/%d/files/%s", path, attached.Sequence, attached.Files[0].ID)); got != "plimquorfet" || got != string(stored) {
		t.Errorf("the file is %q at the gateway and %q for Alice", got, stored)
	}
	api.expect("403", fmt.Sprintf("%s/messages/%d", path, question.Sequence), "-X", "DELETE")
	api.expect("403", path+"/members/"+alice.Account(), "-X", "DELETE")
	api.expect("400", "/spaces", "--json", `{"peer":"admin@mail.example"}`)
	api.expect("200", "/spaces", "--json", `{"peer":"`+alice.Account()+`"}`)
	api.expect("422", path+"/messages", "--json", `{"txt":1}`)
	api.expect("413", path+"/messages", "--json", `{"text":"`+strings.Repeat("a", 70_000)+`"}`)
	expectNoSecrets(t, site, map[string][]byte{
		"read": []byte("zimtraloque"), "sent": []byte("fronzelgawk"), "title": []byte("Blorvanitz"), "file": []byte("plimquorfet"),
		"token": []byte(api.token[len(api.token)-32:]),
	}, group.ID())

	// Member changes need a scope, which the holder of a token cannot add.
	member := "/spaces/" + must.Get(bob.CreateGroup(ctx, messaging.Group{}))(t).ID() + "/members/"
	if body := api.expect("403", member+alice.Account(), "-X", "PUT"); !strings.Contains(body, "members:write") {
		t.Errorf("a member change without the scope: %s", body)
	}
	forged.token = strings.Replace(api.token, ".r-", ".", 1)
	forged.expect("401", "/me")
	manager := api
	manager.token = asBob("approve", "--members", asBob("register", "Provisioner"))
	manager.expect("204", member+alice.Account(), "-X", "PUT")
	api.expect("204", member+bob.Account(), "-X", "DELETE")

	// A token of a bot has the bot's delivery filter.
	keyFile := filepath.Join(t.TempDir(), "bot.pem")
	bot, asBot := asBob("create-bot", "Helper", "--key-file", keyFile), api
	asBot.token = runApps(bot, keyFile, "approve", integration)
	must.Succeed(t, group.Members().Add(ctx, bot+"@"+wire.DomainOf(bob.Account())))
	if list := decodeJSON[gateway.List[gateway.Message]](t, asBot.expect("200", path+"/messages")); len(list.Items) != 1 || list.Items[0].Kind != wire.Joined {
		t.Errorf("the bot reads %+v", list)
	}

	// The KMS decides, even while the appliance still lists the member.
	resource := fetchResource(t, alice, group)
	for _, a := range resource.Authorizations {
		if strings.HasPrefix(bob.Account(), a.AuthID) {
			must.Get(alice.KMS().Deauthorize(ctx, a.URI))(t)
		}
	}
	api.expect("403", path+"/messages")

	if users := runBotCtl(t, site, "integrations", "users", integration); !strings.Contains(users, messaginglab.Email("Bob")) || !strings.Contains(users, bot) {
		t.Errorf("users: %s", users)
	}
	runBotCtl(t, site, "integrations", "deny", integration)
	api.await("403")
	runBotCtl(t, site, "integrations", "allow", integration)
	api.await("200")
	approval, _, _ := strings.Cut(api.token, ".")
	if list := asBob("list"); !strings.Contains(list, approval) {
		t.Errorf("list: %s", list)
	}
	asBob("delete", approval)
	api.await("401")
	send(t, group, "after the revocation")
	must.Succeed(t, must.Poll(ctx, func() error {
		if hooks, err := bob.Webhooks().List(ctx); err != nil || len(hooks) > 0 {
			return fmt.Errorf("the webhook of the integration remains: %v, %w", hooks, err)
		}
		return nil
	}))

	asBot.await("200")
	must.Get(site.Run(ctx, "kms", "consent", "api", "off", "--config", site.ConfigFile))(t)
	tokenKey, _ := kmswire.ParseURI("kms://" + resource.URI.Host + "/keys/" + strings.Split(asBot.token, ".")[1])
	expectNoKey(t, site, dir, wire.GatewayService, "api", tokenKey)
	asBot.await("000")
}
