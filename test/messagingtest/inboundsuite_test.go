//go:build linux

package messagingtest

import (
	"crypto/rand"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	kmswire "github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const alertmanagerConfig = `route: {receiver: sotto, group_wait: 0s, group_by: [alertname]}
receivers:
  - name: sotto
    slack_configs: [{api_url: %q}]
    webhook_configs: [{url: %q}]
`

func createWebhook(t *testing.T, c *messaging.Client, members ...string) (*messaging.Space, messaging.IncomingWebhook) {
	t.Helper()
	space := must.Get(c.CreateGroup(must.Context(t), messaging.Group{Members: members}))(t)
	return space, must.Get(space.IncomingWebhooks().Create(must.Context(t), "Alerts"))(t)
}

// Alertmanager posts in both of its formats. It has no TLS settings, and its
// system trusts the appliance's certificate.
func TestIncomingWebhookFromAlertmanager(t *testing.T) {
	suite.Require(t, suite.Integration)
	program := suite.RequireTool(t, "prometheus-alertmanager")
	site, sender := startWithInbound(t)
	space, slack := createWebhook(t, site.Admin)
	generic := must.Get(space.IncomingWebhooks().Create(must.Context(t), "Generic"))(t)
	sender.awaitReady(slack)
	watcher, address := watch(t, site.Admin, nil), lab.ReserveAddress(t)
	command := exec.Command(program, "--config.file", lab.WriteFile(t, "alertmanager.yml", fmt.Sprintf(alertmanagerConfig, slack.URL, generic.URL)),
		"--storage.path", t.TempDir(), "--web.listen-address", address, "--cluster.listen-address=", "--log.level=debug")
	command.Env = append(os.Environ(), "SSL_CERT_FILE="+tlscert.CertFile(datadir.TLS(site.DataDir)))
	alertmanager := lab.StartProcess(t, nil, command)
	webhookSender{t, http.DefaultClient}.await("200", "http://"+address+"/api/v2/alerts",
		`[{"labels": {"alertname": "DiskFull", "instance": "db1"}, "annotations": {"summary": "ディスクの空きがありません"}}]`)
	texts := map[string]string{}
	for len(texts) < 2 {
		m := awaitText(t, watcher).Message
		texts[m.Webhook.Name] = m.Text
	}
	expectOutput(t, texts["Alerts"], "FIRING", "DiskFull", "db1")
	expectOutput(t, texts["Generic"], "DiskFull", "ディスクの空きがありません")
	must.WaitFor(t, "Alertmanager to accept both responses", func() bool { return strings.Count(alertmanager.Output(), "Notify success") >= 2 })

	const groups = 100
	var alerts []string
	for i := range groups {
		alerts = append(alerts, fmt.Sprintf(`{"labels": {"alertname": "Burst%d"}}`, i))
	}
	webhookSender{t, http.DefaultClient}.expect("200", "http://"+address+"/api/v2/alerts", "["+strings.Join(alerts, ",")+"]")
	for arrived := map[string]bool{}; len(arrived) < 2*groups; {
		text := awaitText(t, watcher).Message.Text
		expectOutput(t, text, "Burst")
		arrived[text] = true
	}
	for ctx := must.Context(t); sender.check("429 rate_limited 1", slack.URL, `{}`) != nil; {
		must.Succeed(t, ctx.Err())
	}
	expectOutput(t, readLastMessage(t, space).Text, "exceeded its rate limit")
	// Alertmanager repeats the requests that exceed the limit.
	webhookSender{t, http.DefaultClient}.expect("200", "http://"+address+"/api/v2/alerts", "["+strings.ReplaceAll(strings.Join(alerts[:4], ","), "Burst", "Late")+"]")
	for arrived := 0; arrived < 2*4; {
		if strings.Contains(awaitText(t, watcher).Message.Text, "Late") {
			arrived++
		}
	}
	sender.expect("200 ok", generic.URL, `{"content": "`+strings.Repeat(`a long text\n`, 3000)+`another webhook is not limited"}`)
	expectOutput(t, readLastMessage(t, space).Text, "another webhook is not limited")
}

func TestIncomingWebhookUnderPoliciesAndAfterRestore(t *testing.T) {
	suite.Require(t, suite.Integration)
	l := startWithBackups(t, createDestination(t), fmt.Sprintf("[messaging]\ninbound_listen = %q\n", lab.ReserveAddress(t)))
	sender := newWebhookSender(t, tlscert.CertFile(datadir.TLS(l.DataDir)))
	officer := must.Get(l.SignUp(must.Context(t), "Carol", "compliance"))(t)
	addDLPProvider(t, l.Lab, "acme", "vexmoor")
	for _, service := range []string{"search", "dlp", "ediscovery"} {
		must.Succeed(t, l.EnableService(must.Context(t), service))
	}
	l.expect(false, "kms consent inbound on --officer-file "+must.Get(l.OfficerFiles(must.Context(t)))(t)[0])
	space, hook := createWebhook(t, l.Admin, officer.Account())
	sender.awaitReady(hook)
	sender.expect("200 ok", hook.URL, `{"text": "quarterly figures", "username": "vexmoor"}`)
	first := readLastMessage(t, space)
	awaitAlerts(t, officer, fmt.Sprintf("acme flag %d.0 code-name", first.Sequence))
	awaitHits(t, l.Admin, "quarterly", first.Text)
	if hits := must.Get(searchAll(must.Context(t), l.Admin, messaging.Query{Text: "quarterly", Sender: first.Sender}))(t); len(hits) != 1 {
		t.Errorf("a search by the webhook finds %q", hits)
	}
	page := must.Get(officer.Compliance().Search(must.Context(t), messaging.DiscoveryQuery{Spaces: []string{space.ID()}, Text: "quarterly"}))(t)
	if len(page.Records) != 1 || *page.Records[0].Webhook != *first.Webhook {
		t.Errorf("eDiscovery finds %+v", page.Records)
	}

	runCtl(t, l.Lab, "features", "set", "bots=off")
	sender.expect("403 action_prohibited", hook.URL, `{"text": "a"}`)
	runCtl(t, l.Lab, "features", "set", "bots=on")

	runCtl(t, l.Lab, "users", "disable", messaginglab.Email("Carol")) // no member takes part
	must.WaitFor(t, "the leaver's removal", func() bool { return len(fetchResource(t, l.Admin, space).Authorizations) == 1 })
	watcher := watch(t, l.Admin, nil)
	sender.expect("200 ok", hook.URL, `{"text": "after Carol"}`)
	if parseKeyOf(t, l.Lab, l.Admin, awaitText(t, watcher).Message) == parseKeyOf(t, l.Lab, l.Admin, first) {
		t.Error("the webhook still uses a key that a leaver has")
	}

	checkFiles := l.rememberFiles("inbound/service.key")
	l.expect(true, "backup", "is complete", "inbound-")
	l.destroy()
	l.expect(true, "restore --kit "+l.kit)
	must.Succeed(t, l.Restart(must.Context(t)))
	checkFiles()
	sender.awaitReady(hook)
	sender.expect("200 ok", hook.URL, `{"text": "restored"}`)
	expectTexts(t, space, first.Text, "after Carol", "restored")
}

func TestIncomingWebhookOnAnotherMachineReachesFederatedMember(t *testing.T) {
	suite.Require(t, suite.Integration)
	home, other := messaginglab.StartOrganization(t, "a.example"), messaginglab.StartOrganization(t, "b.example")
	dir, address, tokenFile := lab.TempDir(t), lab.ReserveAddress(t), lab.WriteFile(t, "token", rand.Text())
	must.Succeed(t, home.Configure(fmt.Sprintf("messaging = {inbound_url = 'https://%s', inbound_token_file = %q}", address, tokenFile)))
	must.Succeed(t, messaginglab.Federate(must.Context(t), home, other))
	service := lab.StartProcess(t, nil, lab.Command(t, "inbound", "serve", "--dir", dir, "--listen", address, "--domain", home.Domain, "--server", home.URL,
		"--token-file", tokenFile, "--kms-roots", datadir.KMSCertificate(home.DataDir), "--server-roots", tlscert.CertFile(datadir.TLS(home.DataDir))))
	for _, site := range []*messaginglab.Lab{home, other} {
		awaitUnreachablePeers(t, site, "0")
		allowExternal(t, site, "*")
	}
	_, hook := createWebhook(t, home.Admin, other.Admin.Account())

	service.AwaitOutput(t, "--officer-file")
	sender := newWebhookSender(t, tlscert.CertFile(filepath.Join(dir, datadir.InboundTLS)))
	sender.expect("503 service_unavailable 5", hook.URL, `{"text": "too early"}`)
	approval := strings.Fields(regexp.MustCompile(`kms approve inbound \S+ --officer-file`).FindString(service.Output()))
	for _, file := range must.Get(home.OfficerFiles(must.Context(t)))(t) {
		must.Get(home.Run(must.Context(t), append(approval, file, "--config", home.ConfigFile)...))(t)
	}
	watcher := watch(t, other.Admin, nil)
	sender.expect("200 ok", hook.URL, `{"text": "for both"}`)
	if m := awaitText(t, watcher).Message; m.Text != "for both" || m.Webhook.Name != "Alerts" {
		t.Errorf("the federated member reads %+v", m)
	}
	must.Succeed(t, home.Stop())
	sender.expect("503 service_unavailable 5", hook.URL, `{"text": "too late"}`)
	if strings.Contains(service.Output(), path.Base(hook.URL)) {
		t.Error("the service has logged the secret")
	}
}

// The space is at the secondary KMS of a pilot, so every request is forwarded.
func TestIncomingWebhookInAFollowingSpaceUntilItsDeletion(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	l := newPilotLab(t, messaginglab.Start(t, ""))
	l.config = fmt.Sprintf("[messaging]\ninbound_listen = %q\n", lab.ReserveAddress(t))
	must.Get(l.SignUp(l.ctx, "Bob"))(t)
	l.startNewKMS("--primary-roots")
	admin, bob := l.setStage("group", l.Admin.Account())
	changeGroups(t, l.Lab, "create", "Sales")
	changeGroups(t, l.Lab, "add", "Sales", l.Email("Bob"))
	space, hook := createWebhook(t, admin)
	must.Get(l.runAtNewKMS("kms", "state", fetchResource(t, admin, space).URI.String()))(t)
	must.Succeed(t, space.Members().FollowGroup(l.ctx, "Sales"))
	his := must.Get(reopenSpace(t, bob, space).IncomingWebhooks().Create(l.ctx, "Bob's"))(t)

	sender := newWebhookSender(t, tlscert.CertFile(datadir.TLS(l.DataDir)))
	sender.awaitReady(hook)
	post := func(text string) kmswire.URI {
		sender.expect("200 ok", hook.URL, fmt.Sprintf(`{"text": %q}`, text))
		key, _ := kmswire.ParseURI(fetchStored(t, l.Lab, admin, readLastMessage(t, space)).Content.Key)
		return key
	}
	before := post("before")
	must.Get(bob.KMS().Key(l.ctx, before))(t)
	leaving := watch(t, bob, nil)
	changeGroups(t, l.Lab, "remove", "Sales", l.Email("Bob"))
	awaitSpace(t, leaving, space.ID(), true)
	after := post("after")
	_, err := bob.KMS().Key(l.ctx, after)
	if expectKMSStatus(t, err, kmswire.StatusForbidden); after == before {
		t.Error("the leaver of the group has the webhook's key")
	}
	sender.expect("403 action_prohibited", his.URL, `{"text": "from a leaver"}`)
	expectHistory(t, must.Get(l.SignIn(l.ctx, "Admin"))(t), space, "before", "after") // both keys in one batch

	must.Get(l.Ctl(l.ctx, "messaging", "spaces", "delete", "--yes", space.ID()))(t)
	sender.expect("404 channel_not_found", hook.URL, `{"text": "too late"}`)
	resource := fetchResource(t, admin, space).URI.String()
	must.Get(l.runAtNewKMS("kms", "detach", resource))(t) // the operator's socket forwards nothing
	sender.expect("404 no_service", hook.URL, `{"text": "too late"}`)
	if group := fetchResource(t, admin, space).Group; group.ID != "" {
		t.Errorf("the KMS still follows %+v", group)
	}
}
