package api_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"github.com/coder/websocket/wsjson"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/hub"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/auth/dpop"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

const botOfAlice = "b_helper"

// byName takes the Authorization header for the user's ID.
type byName struct{}

func (byName) Authenticate(r *http.Request) (token.Claims, error) {
	claims := token.Claims{Subject: r.Header.Get("Authorization"), Domain: "example.org", Expires: time.Now().Add(time.Hour)}
	switch claims.Subject {
	case "":
		return claims, errors.New("no token")
	case "skewed":
		return claims, dpop.ErrNonce
	case "expiring":
		claims.Expires = time.Now()
	case botOfAlice:
		claims.Owner = "u_alice"
	}
	return claims, nil
}
func (byName) Nonce() string               { return "nonce" }
func (byName) SignedOut(token.Claims) bool { return false }

func start(t *testing.T) (*api.Server, *httptest.Server) {
	events := hub.New()
	service := spaces.New(spaces.Config{
		Database: storetest.Open(t, storetest.SQLite.Fresh(t), spaces.Domain), Publishers: []spaces.Publisher{events}, Quotas: spaces.NewQuotas(2, 2),
	})
	s := api.New(api.Config{Service: service, Hub: events, Authenticator: byName{}, WritesPerSecond: 1, Log: slog.New(slog.DiscardHandler)})
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	t.Cleanup(s.Close)
	return s, server
}

func call(s *api.Server, user, method, path, body string) (*httptest.ResponseRecorder, wire.Problem) {
	r, w := httptest.NewRequest(method, wire.BasePath+path, strings.NewReader(body)), httptest.NewRecorder()
	r.Header.Set("Authorization", user)
	r.Header.Set("Content-Type", "application/json")
	s.ServeHTTP(w, r)
	var problem wire.Problem
	_ = json.Unmarshal(w.Body.Bytes(), &problem)
	return w, problem
}

func TestRefusals(t *testing.T) {
	s, _ := start(t)
	for _, c := range []struct{ user, method, path, body, code string }{
		{"", "GET", "/spaces", "", wire.CodeUnauthorized},
		{"skewed", "GET", "/spaces", "", wire.CodeNonce},
		{"alice", "GET", "/nothing", "", wire.CodeNotFound},
		{"alice", "GET", "/spaces?limit=201", "", wire.CodeBadRequest},
		{"alice", "POST", "/spaces", "{", wire.CodeBadRequest},
		{"alice", "POST", "/spaces", `{"id":"x","kind":"group"}`, wire.CodeBadRequest},
		{"alice", "POST", "/spaces", strings.Repeat("[", 100_000), wire.CodeBadRequest},
		{"alice", "POST", "/spaces", strings.Repeat(" ", 1<<20), wire.CodeTooLarge},
	} {
		w, problem := call(s, c.user, c.method, c.path, c.body)
		if problem.Code != c.code || problem.Status != w.Code || w.Body.Len() > 1000 || w.Header().Get("Content-Type") != "application/problem+json" {
			t.Errorf("%s %s: %d %v %.200s, want %s", c.method, c.path, w.Code, w.Header(), w.Body, c.code)
		}
	}
	if stats := s.Stats(); stats.Unauthorized != 2 || stats.Refused != 6 {
		t.Errorf("%+v", stats)
	}
}

func TestRateLimitIsPerAccount(t *testing.T) {
	s, _ := start(t)
	allowed := 0
	for ; allowed < 1000; allowed++ {
		if w, _ := call(s, "alice", "POST", "/spaces", "{}"); w.Code == http.StatusTooManyRequests && w.Header().Get("Retry-After") != "" {
			break
		}
	}
	if allowed < 10 || allowed == 1000 {
		t.Errorf("%d writes allowed", allowed)
	}
	if w, _ := call(s, "bob", "POST", "/spaces", "{}"); w.Code == http.StatusTooManyRequests {
		t.Error("another account is limited")
	}
	if w, _ := call(s, "alice", "GET", "/spaces", ""); w.Code != http.StatusOK {
		t.Errorf("reading: %d", w.Code)
	}
}

func TestBotUsesDailyLimitsOfItsOwner(t *testing.T) {
	s, _ := start(t)
	formatID := func(space int) string { return fmt.Sprintf("00000000-0000-4000-8000-%012d", space) }
	expect := func(user, method, path, body, code string) {
		t.Helper()
		if w, problem := call(s, user, method, path, body); problem.Code != code {
			t.Errorf("%s: %s %s: %d %s, want the code %q", user, method, path, w.Code, w.Body, code)
		}
	}
	create := func(user string, space int, code string) {
		t.Helper()
		expect(user, "POST", "/spaces", fmt.Sprintf(`{"id":%q,"kind":"group"}`, formatID(space)), code)
	}
	invite := func(user string, space int, invitee, code string) {
		t.Helper()
		body := fmt.Sprintf(`{"add":[{"account":"%s@example.org","role":"participant"}]}`, invitee)
		expect(user, "PATCH", "/spaces/"+formatID(space)+"/members", body, code)
	}
	create("u_alice", 1, "")
	create(botOfAlice, 2, "")
	create("u_alice", 3, wire.CodeDailyLimit)
	create(botOfAlice, 3, wire.CodeDailyLimit)
	create("u_bob", 3, "")

	invite("u_alice", 1, "u_carol", "")
	invite(botOfAlice, 2, "u_carol", "")
	invite("u_alice", 1, "u_dave", wire.CodeDailyLimit)
	invite(botOfAlice, 2, "u_dave", wire.CodeDailyLimit)
	invite("u_bob", 3, "u_dave", "")
}

func TestSendSocketAppliesTheChecksOfHTTP(t *testing.T) {
	_, server := start(t)
	conn, _, err := websocket.Dial(t.Context(), server.URL+wire.SendSocketPath, nil)
	must.Succeed(t, err)
	defer func() { _ = conn.CloseNow() }()
	exchange := func(command wire.Command) string {
		reply := wire.Event{Error: new(wire.Problem)}
		must.Succeed(t, errors.Join(wsjson.Write(t.Context(), conn, command), wsjson.Read(t.Context(), conn, &reply)))
		return fmt.Sprint(reply.Type, " ", reply.Request, " ", reply.Error.Code)
	}
	const space, body = "0b9d2f4e-7a31-4c55-9e10-3f6a8b2c4d71", `{"id":"aaaaaaaaaaaaaaaa","epoch":1,"content":{"key":"k","data":"AAAA"}}`
	send := func(space, body string) wire.Command {
		return wire.Command{Type: wire.TypeSend, Request: 7, Space: space, Body: []byte(body)}
	}
	for _, c := range []struct {
		command wire.Command
		want    string
	}{
		{send(space, body), "refused 0 unauthorized"},
		{wire.Command{Type: wire.TypeAuthenticate, Authorization: "alice"}, "ready 0 "},
		{wire.Command{Type: wire.TypeAuthenticate, Authorization: "bob"}, "refused 0 forbidden"},
		{wire.Command{Type: wire.TypePresence, State: wire.Active}, "error 0 bad_request"},
		{send(space, ""), "sent 7 bad_request"},
		{send(space, `{"id":"short"}`), "sent 7 bad_request"},
		{send(space, body), "sent 7 not_found"},
		{send("../..", body), "sent 7 not_found"},
	} {
		if got := exchange(c.command); got != c.want {
			t.Errorf("%+v: got %q, want %q", c.command, got, c.want)
		}
	}
	must.WaitFor(t, "the rate limit", func() bool { return exchange(send(space, body)) == "sent 7 rate_limited" })
}

func TestSocket(t *testing.T) {
	s, server := start(t)
	dial := func() *websocket.Conn {
		conn, _, err := websocket.Dial(t.Context(), server.URL+wire.SocketPath, nil)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.CloseNow() })
		return conn
	}
	exchange := func(conn *websocket.Conn, command any, kind, code string) {
		t.Helper()
		var reply wire.Event
		err := errors.Join(wsjson.Write(t.Context(), conn, command), wsjson.Read(t.Context(), conn, &reply))
		if err != nil || reply.Type != kind || code != "" && reply.Error.Code != code || (code == wire.CodeNonce) != (reply.Nonce != "") {
			t.Errorf("%.100v: %+v, %v", command, reply, err)
		}
	}
	as := func(user string) wire.Command { return wire.Command{Type: wire.TypeAuthenticate, Authorization: user} }

	conn := dial()
	exchange(conn, wire.Command{Type: wire.TypeWatch}, wire.TypeRefused, wire.CodeUnauthorized)
	exchange(conn, as("skewed"), wire.TypeRefused, wire.CodeNonce)
	exchange(conn, as("alice"), wire.TypeReady, "")
	exchange(conn, as("bob"), wire.TypeRefused, wire.CodeForbidden)
	exchange(conn, "text", wire.TypeError, wire.CodeBadRequest)
	exchange(conn, wire.Command{Type: wire.TypeTyping, Space: "x"}, wire.TypeError, wire.CodeNotFound)
	exchange(conn, wire.Command{Type: wire.TypeWatch, Accounts: make([]string, wire.MaxWatched+1)}, wire.TypeError, wire.CodeTooLarge)

	expiring, guessing := dial(), dial()
	exchange(expiring, as("expiring"), wire.TypeReady, "")
	for range 5 {
		exchange(guessing, as(""), wire.TypeRefused, wire.CodeUnauthorized)
	}
	for _, closed := range []*websocket.Conn{expiring, guessing} {
		if _, _, err := closed.Read(t.Context()); websocket.CloseStatus(err) != 4001 {
			t.Errorf("got %v, want the close code 4001", err)
		}
	}
	s.Close()
	if _, _, err := conn.Read(t.Context()); !errors.Is(err, io.EOF) {
		t.Errorf("after Close: %v", err)
	}
}
