//go:build linux

package messagingtest

import (
	"archive/zip"
	"bufio"
	"bytes"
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
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/client/messaging"
	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab/messaginglab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

type webhookRequest struct {
	header http.Header
	body   []byte
}

// webhookReceiver is an HTTPS server on loopback, with the configuration that lets a lab reach it.
type webhookReceiver struct {
	url, toml string
	requests  chan webhookRequest
}

func startWebhookReceiver(t *testing.T) *webhookReceiver {
	receiver := &webhookReceiver{requests: make(chan webhookRequest, 100)}
	server := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body) // a short body fails the signature check
		receiver.requests <- webhookRequest{r.Header, body}
	}))
	t.Cleanup(server.Close)
	roots := filepath.Join(t.TempDir(), "receiver.pem")
	must.Succeed(t, os.WriteFile(roots, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}), 0o644))
	receiver.url, receiver.toml = server.URL, fmt.Sprintf("[messaging]\negress_networks = [\"127.0.0.1\"]\negress_roots_file = %q\n", roots)
	return receiver
}

// expect checks that the next event is signed, is about a message, and has no member but its metadata.
func (r *webhookReceiver) expect(t *testing.T, secret, kind string, sequence int64) {
	t.Helper()
	var got webhookRequest
	select {
	case got = <-r.requests:
	case <-must.Context(t).Done():
		t.Fatalf("no webhook %s", kind)
	}
	mac := hmac.New(sha256.New, must.Get(base64.StdEncoding.DecodeString(strings.TrimPrefix(secret, "whsec_")))(t))
	fmt.Fprintf(mac, "%s.%s.%s", got.header.Get("Webhook-Id"), got.header.Get("Webhook-Timestamp"), got.body)
	if got.header.Get("Webhook-Signature") != "v1,"+base64.StdEncoding.EncodeToString(mac.Sum(nil)) {
		t.Errorf("wrong signature of %s", got.body)
	}
	var event struct {
		Type, Timestamp string
		Data            struct {
			Webhook, Account, Space, Sender string
			Sequence, Thread                int64
			Accounts                        []string
		}
	}
	decoder := json.NewDecoder(bytes.NewReader(got.body))
	decoder.DisallowUnknownFields()
	if err := decoder.Decode(&event); err != nil || event.Type != kind || event.Data.Sequence != sequence {
		t.Fatalf("got %s (%v), want %s of message %d", got.body, err, kind, sequence)
	}
}

func runBotCtl(t *testing.T, lab *messaginglab.Lab, args ...string) string {
	t.Helper()
	return strings.TrimSpace(must.Get(lab.Run(must.Context(t), append([]string{"ctl", "--config", lab.ConfigFile}, args...)...))(t))
}

func createBot(t *testing.T, lab *messaginglab.Lab, name string) (id, keyFile string) {
	keyFile = filepath.Join(t.TempDir(), "bot.pem")
	return runBotCtl(t, lab, "bots", "create", name, "--owner", messaginglab.Email("Admin"), "--key-file", keyFile), keyFile
}

func connectBot(t *testing.T, lab *messaginglab.Lab, id, keyFile string) *messaging.Client {
	key := must.Get(identity.ParseKey(must.Get(os.ReadFile(keyFile))(t)))(t)
	bot := must.Get(messaging.Connect(must.Context(t), messaging.Config{URL: lab.URL, Transport: lab.Transport, Key: key, SignIn: messaging.SignInWithKey(id)}))(t)
	t.Cleanup(func() { _ = bot.Close() })
	return bot
}

func mention(account, text string) messaging.Draft {
	return messaging.Draft{Text: "<@" + account + "> " + text}
}

// A bot gets only what concerns it on each read path (BT1), its webhook has only metadata (BT3) and
// needs HTTPS (BT8), and an administrator sees its users and denies it (BT6). It has no dial pad (C13).
func TestBot(t *testing.T) {
	t.Parallel()
	testBot(t, "")
}

func TestBotOnPostgreSQL(t *testing.T) {
	suite.Require(t, suite.Messaging)
	testBot(t, fmt.Sprintf("[store]\ndatabase = %q\n", newPostgresURL(t)))
}

func testBot(t *testing.T, toml string) {
	receiver := startWebhookReceiver(t)
	lab := messaginglab.Start(t, receiver.toml+toml)
	ctx, alice := must.Context(t), lab.Admin
	must.Succeed(t, lab.EnableService(ctx, wire.SearchService))
	id, keyFile := createBot(t, lab, "Helper")
	bot := connectBot(t, lab, id, keyFile)
	expectNoDialPad(t, lab, bot, wire.CodeForbidden)
	events := watch(t, bot, nil)
	_, err := bot.Webhooks().Create(ctx, messaging.Webhook{URL: strings.Replace(receiver.url, "https", "http", 1)})
	expectCode(t, err, wire.CodeBadRequest)
	hook := must.Get(bot.Webhooks().Create(ctx, messaging.Webhook{URL: receiver.url}))(t)

	uninvited := must.Get(alice.CreateGroup(ctx, messaging.Group{}))(t)
	must.Get(uninvited.Send(ctx, mention(bot.Account(), "hidden report")))(t)
	_, err = bot.Space(ctx, uninvited.ID())
	expectCode(t, err, wire.CodeNotFound)

	group := must.Get(alice.CreateGroup(ctx, messaging.Group{Members: []string{bot.Account()}}))(t)
	attach := func(draft messaging.Draft, content string) messaging.Message {
		file := messaging.NewFile("notes.txt", int64(len(content)))
		must.Succeed(t, group.Upload(ctx, &file, strings.NewReader(content), nil))
		draft.Files = []messaging.File{file}
		return must.Get(group.Send(ctx, draft))(t)
	}
	hidden := attach(messaging.Draft{Text: "hidden report"}, "hidden file")
	must.Get(group.Send(ctx, messaging.Draft{Text: "hidden reply", Thread: hidden.Sequence}))(t)
	shown := attach(mention(bot.Account(), "shown report"), "shown file")
	send(t, group, "hidden afterwards")
	if e := awaitText(t, events); e.Message.Sequence != shown.Sequence {
		t.Errorf("the first event is %+v", e.Message)
	}
	receiver.expect(t, hook.Secret, wire.MessageCreated, shown.Sequence)

	space := must.Get(bot.Space(ctx, group.ID()))(t)
	for _, list := range []string{"messages", "messages?after=1", "history", "changes", "changes?limit=1"} {
		var page wire.Messages
		if request(t, lab, bot, http.MethodGet, "/spaces/"+group.ID()+"/"+list, nil, &page); len(page.Messages) != 1 || page.Messages[0].Sequence != shown.Sequence || page.More {
			t.Errorf("%s: %+v", list, page)
		}
	}
	if replies, _, err := space.History(ctx, messaging.Page{Thread: hidden.Sequence}); err != nil || len(replies) > 0 {
		t.Errorf("thread: %v, %v", replies, err)
	}
	_, err = space.Message(ctx, hidden.Sequence)
	expectCode(t, err, wire.CodeNotFound)
	expectCode(t, space.React(ctx, hidden), wire.CodeNotFound) // its response would be the message
	_, err = io.ReadAll(space.OpenFile(ctx, hidden.Files[0]))
	expectCode(t, err, wire.CodeNotFound)

	direct := send(t, must.Get(alice.OpenDirect(ctx, bot.Account()))(t), "direct report")
	if e := awaitText(t, events); e.Message.Text != direct.Text {
		t.Errorf("the second event is %+v", e.Message)
	}
	receiver.expect(t, hook.Secret, wire.MessageCreated, direct.Sequence)
	must.Succeed(t, must.Poll(ctx, func() error {
		if results, err := alice.Search(ctx, messaging.Query{Text: "report"}); err != nil || len(results.Hits) < 4 {
			return errors.Join(err, errors.New("not indexed yet"))
		}
		return nil
	}))
	var found []string
	for _, hit := range must.Get(bot.Search(ctx, messaging.Query{Text: "report"}))(t).Hits {
		found = append(found, hit.Message.Text)
	}
	if !slices.Equal(found, []string{direct.Text, shown.Text}) {
		t.Errorf("search: %q", found)
	}
	var archive, exported bytes.Buffer
	must.Succeed(t, bot.Export(ctx, &archive))
	for _, entry := range must.Get(zip.NewReader(bytes.NewReader(archive.Bytes()), int64(archive.Len())))(t).File {
		must.Get(exported.ReadFrom(must.Get(entry.Open())(t)))(t)
	}
	if text := exported.String(); strings.Contains(text, "hidden") || !strings.Contains(text, "shown report") || !strings.Contains(text, "shown file") {
		t.Errorf("export: %s", text)
	}
	must.Succeed(t, group.Delete(ctx, shown.Sequence))
	await(t, events, func(e *messaging.MessageEvent) bool { return e.Message.Deleted })
	receiver.expect(t, hook.Secret, wire.MessageDeleted, shown.Sequence)

	if users := runBotCtl(t, lab, "bots", "users", id); !strings.Contains(users, messaginglab.Email("Admin")) {
		t.Errorf("users: %s", users)
	}
	members := must.Get(group.Info(ctx))(t).Members
	awaitMembers := func(count int) {
		must.WaitFor(t, "the bot's memberships", func() bool { return must.Get(group.Info(ctx))(t).Members == count })
	}
	runBotCtl(t, lab, "bots", "deny", id)
	awaitMembers(members - 1)
	if list := runBotCtl(t, lab, "bots"); !strings.Contains(list, "denied") {
		t.Errorf("bots: %s", list)
	}
	must.Get(group.Send(ctx, mention(bot.Account(), "while denied")))(t)
	must.Succeed(t, must.Poll(ctx, func() error {
		_, routed := bot.Spaces(ctx)
		if routed == nil || bot.KMS().Ping(ctx) == nil || toml == "" && queryCore(t, lab, "SELECT count(*) FROM webhook_event") > 0 {
			return errors.New("the bot still has access, or its event is still queued")
		}
		return nil
	}))
	if toml != "" { // queryCore reads only SQLite
		return
	}
	runBotCtl(t, lab, "bots", "allow", id)
	awaitMembers(members)
	receiver.expect(t, hook.Secret, wire.MemberJoined, must.Get(group.Info(ctx))(t).Sequence)
	receiver.expect(t, hook.Secret, wire.MessageCreated, send(t, space, "allowed again").Sequence)
}

// The example bot encrypts and decrypts by itself (BT4).
func TestExampleBot(t *testing.T) {
	suite.Require(t, suite.Messaging)
	binary, lab := suite.Build(t, "github.com/sotto-edge/sotto/client/messaging/echobot"), messaginglab.Start(t, "")
	ctx := must.Context(t)
	id, keyFile := createBot(t, lab, "Echo")
	process := exec.CommandContext(ctx, binary, "-server", lab.URL, "-server-roots", tlscert.CertFile(datadir.TLS(lab.DataDir)), "-id", id, "-key-file", keyFile)
	output := must.Get(process.StdoutPipe())(t)
	process.Stderr = os.Stderr
	must.Succeed(t, process.Start())
	defer func() { must.Succeed(t, errors.Join(process.Process.Signal(os.Interrupt), process.Wait())) }()
	must.Get(bufio.NewReader(output).ReadString('\n'))(t)

	bot := must.Get(lab.Admin.FindPeople(ctx, "echo"))(t)[0].Account
	events := watch(t, lab.Admin, nil)
	group := must.Get(lab.Admin.CreateGroup(ctx, messaging.Group{Members: []string{bot}}))(t)
	send(t, group, "not for the bot")
	must.Get(group.Send(ctx, mention(bot, "qwortzubel")))(t)
	if e := await(t, events, func(e *messaging.MessageEvent) bool { return e.Message.Sender == bot }); e.Message.Text != "You said: qwortzubel" {
		t.Errorf("the bot answered %q", e.Message.Text)
	}
	expectNoSecrets(t, lab, map[string][]byte{"text": []byte("qwortzubel")}, group.ID())
}
