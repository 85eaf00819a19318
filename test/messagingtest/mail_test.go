//go:build linux

package messagingtest

import (
	"bytes"
	"errors"
	"fmt"
	"image"
	"image/png"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/format/mailaddress"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const mailAccepted = "OK: queued"

// mailer delivers to one server with swaks.
type mailer struct {
	t      *testing.T
	server string
	flags  []string
}

func newMailer(t *testing.T, server string, flags ...string) mailer {
	suite.RequireTool(t, "swaks")
	return mailer{t, server, flags}
}

// check looks for a reply in the transcript.
func (m mailer) check(want, to string, flags ...string) error {
	args := append([]string{"--server", m.server, "--helo", "client.example", "--from", "ann@example.org", "--to", to, "--suppress-data"}, m.flags...)
	if out, _ := exec.CommandContext(m.t.Context(), "swaks", append(args, flags...)...).CombinedOutput(); !bytes.Contains(out, []byte(want)) {
		return fmt.Errorf("want %q in:\n%s", want, out)
	}
	return nil
}

func (m mailer) expect(want, to string, flags ...string) {
	m.t.Helper()
	must.Succeed(m.t, m.check(want, to, flags...))
}

func (m mailer) awaitRecipient(to string) {
	m.t.Helper()
	must.Eventually(m.t, func() error { return m.check("gets this", to, "--quit-after", "RCPT") })
}

func enableMail(t *testing.T, site *messaginglab.Lab) {
	must.Succeed(t, site.ConfigureService(must.Context(t), "mail", "domain=spaces.example.org"))
	for _, file := range must.Get(site.OfficerFiles(must.Context(t)))(t) {
		must.Get(site.Run(must.Context(t), "kms", "consent", "mail", "on", "--officer-file", file, "--config", site.ConfigFile))(t)
	}
}

func createMailAddress(t *testing.T, owner *messaging.Client, sender string, members ...string) (*messaging.Space, messaging.MailAddress) {
	space := must.Get(owner.CreateGroup(must.Context(t), messaging.Group{Title: "Support", Members: members}))(t)
	return space, must.Get(space.MailAddresses().Create(must.Context(t), "Inbox", []string{sender}))(t)
}

// locateSample returns the argument of --data for the output of a mailer.
func locateSample(t *testing.T, name string) string {
	return "@" + filepath.Join(suite.Root(t), "feature/messaging/mailformat/testdata", name+".eml")
}

// Mail is posted once, with its attachments, while the organization consents (BT11). The appliance sees
// neither it nor the address (L1).
func TestIncomingMail(t *testing.T) {
	t.Parallel()
	smtp := newMailer(t, lab.ReserveAddress(t), "--tls")
	site := messaginglab.Start(t, fmt.Sprintf("[messaging]\ninbound_smtp_listen = %q\ninbound_listen = %q\n", smtp.server, lab.ReserveAddress(t)))
	space, hook := createWebhook(t, site.Admin)
	addresses, senders := space.MailAddresses(), []string{"@example.org"}
	if _, err := addresses.Create(must.Context(t), "Inbox", senders); !errors.Is(err, messaging.ErrNoIncomingMail) {
		t.Fatalf("without consent: %v", err)
	}
	enableMail(t, site)
	inbox := must.Get(addresses.Create(must.Context(t), "Inbox", senders))(t)
	smtp.awaitRecipient(inbox.Address)

	var photo bytes.Buffer
	must.Succeed(t, png.Encode(&photo, image.NewGray(image.Rect(0, 0, 1280, 320))))
	smtp.expect(mailAccepted, strings.ToUpper(inbox.Address), "--h-From", "Ann <qzvxauthor@example.org>", "--h-Subject", "qzvxsubject", "--body", "qzvxbody",
		"--attach", "@"+lab.WriteFile(t, "qzvxname.txt", "qzvxattached"), "--attach", "@"+lab.WriteFile(t, "photo.png", photo.String()))
	m := readLastMessage(t, space)
	if m.Text != "**qzvxsubject**\n\nqzvxbody" || *m.Webhook != (messaging.WebhookSender{Name: "Inbox", Username: "qzvxauthor@example.org (Ann)", Mail: true}) ||
		len(m.Files) != 2 || m.Files[0].Name != "qzvxname.txt" || m.Files[1].Type != "image/png" || m.Files[1].Preview.Height != 160 {
		t.Fatalf("the message: %+v", m)
	}
	expectFile(t, space, m.Files[0], []byte("qzvxattached"))
	for range 2 {
		smtp.expect(mailAccepted, inbox.Address, "--data", locateSample(t, "mutt-iso-2022-jp"))
	}
	smtp.expect("550 5.7.1 the From address", inbox.Address, "--h-From", "ann@example.com")
	smtp.expect("554 5.6.0", inbox.Address, "--data", `From: qzvxauthor@example.org\n\n`)
	smtp.expect("550 5.1.1", "bob@example.com")

	// Neither kind of secret works as the other, and released clients list no address as a webhook.
	id, secret, _ := mailaddress.Parse(inbox.Address)
	sender := newWebhookSender(t, tlscert.CertFile(datadir.TLS(site.DataDir)))
	sender.expect("404 no_service", strings.Replace(hook.URL, path.Base(hook.URL), secret, 1), `{"text": "a"}`)
	smtp.expect("550 5.1.1", mailaddress.Format(id, path.Base(hook.URL), "spaces.example.org"))
	if hooks := must.Get(space.IncomingWebhooks().List(must.Context(t)))(t); len(hooks) != 1 {
		t.Errorf("the webhooks: %+v", hooks)
	}
	secrets := map[string][]byte{"address": []byte(secret)}
	for _, word := range []string{"author", "subject", "body", "name", "attached"} {
		secrets[word] = []byte("qzvx" + word)
	}
	expectNoSecrets(t, site, secrets, m.ID)

	must.Get(site.Run(must.Context(t), "kms", "consent", "mail", "off", "--config", site.ConfigFile))(t)
	smtp.expect("550 5.7.1 the organization", inbox.Address, "--quit-after", "RCPT")
	if last := readLastMessage(t, space); last.Sequence != m.Sequence+1 || !strings.Contains(last.Text, "お世話になっております") {
		t.Errorf("the last message: %+v", last)
	}
	sender.expect("200 ok", hook.URL, `{"text": "needs no consent"}`)
	must.WaitFor(t, "the counter", func() bool {
		return strings.Contains(must.Get(site.Metrics(must.Context(t)))(t), `sotto_inbound_mail_total{outcome="duplicate"} 1`)
	})
}

func TestIncomingMailKeepsItsMeaning(t *testing.T) {
	suite.Require(t, suite.Integration)
	t.Parallel()
	smtp := newMailer(t, lab.ReserveAddress(t))
	site := messaginglab.Start(t, fmt.Sprintf("[messaging]\ninbound_smtp_listen = %q\n", smtp.server))
	enableMail(t, site)
	space, inbox := createMailAddress(t, site.Admin, "@example.org")
	smtp.awaitRecipient(inbox.Address)
	const (
		table         = "<table><tr><th>Host<th>Errors<th>Warnings<tr><td>db1<td><td bgcolor=red>7</table>"
		withoutAuthor = `Subject: =?big5?B?s/i7+bPm?=\nContent-Type: text/html\n\n` + table
	)
	smtp.expect(mailAccepted, inbox.Address, "--data", withoutAuthor)
	m := readLastMessage(t, space)
	expectOutput(t, m.Webhook.Username+m.Text, "ann@example.org", "報價單", "| db1 |  | 7 |")
	expectFile(t, space, m.Files[0], []byte(table+"\r\n"))
	for _, sender := range []string{"ann@example.com", "<>"} {
		smtp.expect("550 5.7.1 the From address", inbox.Address, "--data", withoutAuthor, "--from", sender)
	}
	runCtl(t, site, "features", "set", "files=off")
	smtp.expect(mailAccepted, inbox.Address, "--data", withoutAuthor)
	expectOutput(t, readLastMessage(t, space).Text, "| db1 |  | 7 |", "original is not attached")
}
