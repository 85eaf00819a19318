package clienttest

import (
	"context"
	"encoding/json"
	"encoding/pem"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/coder/websocket"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// What the guide's example sends and prints.
const (
	exampleAnswer  = "Noted"
	exampleWaiting = "the bot sends nothing"
	exampleRefusal = "call AllowPlaintext"
)

// signalingTap stands in for a node's TLS port, and so sees what the node sees of a client's signaling.
type signalingTap struct {
	node    *appliancelab.Appliance
	hostile bool // it hides the client's support for encryption, which makes the node announce a fallback

	mu       sync.Mutex
	received strings.Builder
}

func (p *signalingTap) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	protocols := []string{wire.Subprotocol}
	front, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: protocols})
	if err != nil {
		return
	}
	defer front.CloseNow()
	back, _, err := websocket.Dial(r.Context(), p.node.URL+"/ws", &websocket.DialOptions{HTTPClient: p.node.HTTP, Subprotocols: protocols})
	if err != nil {
		return
	}
	defer back.CloseNow()
	ctx, cancel := context.WithCancel(r.Context())
	relay := func(from, to *websocket.Conn, inspect func(string) string) {
		defer cancel()
		from.SetReadLimit(1 << 20)
		for {
			kind, text, err := from.Read(ctx)
			if err != nil || to.Write(ctx, kind, []byte(inspect(string(text)))) != nil {
				return
			}
		}
	}
	var relays sync.WaitGroup
	relays.Go(func() { relay(back, front, p.hideRefusal) })
	relay(front, back, p.recordRequest)
	relays.Wait()
}

func (p *signalingTap) recordRequest(text string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.received.WriteString(text)
	if p.hostile {
		return strings.Replace(text, `"e2ee":1`, `"e2ee":0`, 1)
	}
	return text
}

// hideRefusal accepts the KeyPackage that the node refuses, because the client would otherwise give up.
func (p *signalingTap) hideRefusal(text string) string {
	var reply struct {
		Re int64 `json:"re"`
	}
	if !p.hostile || !strings.Contains(text, "did not declare e2ee") || json.Unmarshal([]byte(text), &reply) != nil {
		return text
	}
	return `{"type":"e2ee.key.ok","re":` + strconv.FormatInt(reply.Re, 10) + `}`
}

func (p *signalingTap) hasReceived(text string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return strings.Contains(p.received.String(), text)
}

func buildExample(t *testing.T, source string) string {
	t.Helper()
	program := filepath.Join(t.TempDir(), "example")
	if out, err := exec.Command("go", "build", "-ldflags=-s -w", "-o", program, lab.WriteFile(t, "main.go", source)).CombinedOutput(); err != nil {
		t.Fatalf("build the example: %v\n%s", err, out)
	}
	return program
}

func TestFirstExampleOfTheGuideSendsNoPlaintext(t *testing.T) {
	t.Parallel()
	a := appliancelab.Start(t, lab.Config{Guard: true})
	guide := string(must.Get(os.ReadFile("../../docs/develop/go.md"))(t))
	source := regexp.MustCompile("(?s)```go\n(.*?)```").FindStringSubmatch(guide)[1]
	example := buildExample(t, source)

	// start creates a room with an encrypting host, and runs a program in it.
	start := func(t *testing.T, program string, unguarded, hostile bool) (*meeting, *member, *lab.Process, *signalingTap) {
		create := client.OpenMeeting
		if unguarded {
			create = client.OpenUnguardedMeeting
		}
		m := &meeting{t: t, server: &server{http: &httptest.Server{URL: a.URL}, tls: appliancelab.InsecureTLS()}}
		m.Meeting = must.Get(create(t.Context(), a.URL, m.tls, ""))(t)
		host := m.join("Ann", with(encrypted, m.host))
		var token wire.TokenReply
		_, body := a.Send(t, http.MethodPost, a.URL+"/api/v1/meetings/"+m.Room+"/token", "{}")
		must.Succeed(t, json.Unmarshal([]byte(body), &token))

		tap := &signalingTap{node: a, hostile: hostile}
		front := httptest.NewTLSServer(tap)
		t.Cleanup(front.Close)
		root := lab.WriteFile(t, "root.pem", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: front.Certificate().Raw})))
		cmd := exec.Command(program)
		cmd.Env = append(os.Environ(), "SOTTO_URL="+front.URL, "TOKEN="+token.Token, "SSL_CERT_FILE="+root)
		return m, host, lab.StartProcess(t, nil, cmd), tap
	}
	expectSealedAnswer := func(t *testing.T, host *member) {
		must.WaitFor(t, "the bot's keys", func() bool {
			status := host.encryption()
			return status.Mode == client.EncryptionActive && len(status.Members) == 2
		})
		host.chat("hello")
		host.awaitChat(exampleAnswer+", Ann", true)
	}
	expectSilence := func(t *testing.T, host *member, bot *lab.Process, tap *signalingTap) {
		bot.AwaitOutput(t, exampleWaiting)
		host.chat("hello")
		bot.AwaitOutput(t, exampleRefusal)
		if tap.hasReceived(exampleAnswer) {
			t.Error("the node has received the bot's answer in plaintext")
		}
	}

	t.Run("a guest without encryption", func(t *testing.T) {
		m, host, bot, tap := start(t, example, false, false)
		expectSealedAnswer(t, host)
		guest := client.Config{URL: a.URL, TLS: m.tls, Room: m.Room, Name: "Guest", Plaintext: true}
		if _, err := client.Join(t.Context(), guest); !errors.Is(err, &wire.Error{Code: wire.InLobby}) || !strings.Contains(err.Error(), "--unguarded") {
			t.Fatalf("the guest joins: %v, want a refusal with its remedy", err)
		}
		expectSealedAnswer(t, host)

		guest.Knock = true
		var knocking sync.WaitGroup
		t.Cleanup(knocking.Wait)
		knocking.Go(func() {
			if c, err := client.Join(t.Context(), guest); err == nil { // otherwise no fallback comes
				<-t.Context().Done()
				_ = c.Close()
			}
		})
		must.WaitFor(t, "the knock", func() bool { return len(host.Waiting()) == 1 })
		must.Succeed(t, client.AdmitUnencrypted(t.Context(), host.Client, host.Waiting()[0].Knock))
		expectSilence(t, host, bot, tap)
	})
	t.Run("an unguarded room", func(t *testing.T) {
		m, host, bot, tap := start(t, example, true, false)
		expectSealedAnswer(t, host)
		guest := m.join("Guest", nil)
		expectSilence(t, host, bot, tap)
		callWithTimeout(t, "leave", guest.Leave)
		expectSealedAnswer(t, host)
	})
	t.Run("a hostile node", func(t *testing.T) {
		_, host, bot, tap := start(t, example, true, true)
		expectSilence(t, host, bot, tap)
	})
	t.Run("the option Plaintext", func(t *testing.T) { // which also shows that the tap would see plaintext
		_, host, _, tap := start(t, buildExample(t, strings.Replace(source, `Name: "Bot"`, `Name: "Bot", Plaintext: true`, 1)), true, false)
		must.WaitFor(t, "the bot", func() bool { return len(host.Roster()) == 2 && host.encryption().Mode == client.EncryptionFallback })
		host.chat("hello")
		must.WaitFor(t, "the answer in plaintext", func() bool { return tap.hasReceived(exampleAnswer) })
	})
}
