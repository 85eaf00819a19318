package federation

import (
	"crypto/ed25519"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/hub"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestQueries(t *testing.T) { storetest.Check(t, spaces.Domain, Domain) }

const (
	own, partner, third = "a.example", "b.example", "c.example"
	alice, bob, carol   = "u_alice@" + own, "u_bob@" + partner, "u_carol@" + third
)

func keyOf(domain string) ed25519.PrivateKey {
	seed := sha256.Sum256([]byte(domain))
	return ed25519.NewKeyFromSeed(seed[:])
}

func spaceID(n int) string { return fmt.Sprintf("00000000-0000-4000-8000-%012d", n) }

// fixture is the appliance of own. It also plays the peers, the clients and a policy that allows everything.
type fixture struct {
	*testing.T
	service   *Service
	spaces    *spaces.Service
	server    *api.Server
	answer    http.HandlerFunc // of the peers
	published []string
}

func (*fixture) CheckOrganizations(*store.Tx, string, string) error { return nil }
func (*fixture) CheckGuest(*store.Tx, string, []string) error       { return nil }

func (f *fixture) Publish(recipients []string, event wire.Event) {
	f.published = append(f.published, fmt.Sprint(event.Type, recipients))
}

func (f *fixture) RoundTrip(r *http.Request) (*http.Response, error) {
	w := httptest.NewRecorder()
	switch {
	case r.URL.Path == BasePath+"/key":
		writeJSON(w, keyDocument{r.URL.Host, keyOf(r.URL.Host).Public().(ed25519.PublicKey)})
	case f.answer == nil:
		return nil, errors.New("connection refused")
	default:
		f.answer(w, r)
	}
	return w.Result(), nil
}

func each(t *testing.T, test func(*fixture)) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		f, db, log := &fixture{T: t}, e.Open(t, spaces.Domain, Domain), slog.New(slog.DiscardHandler)
		f.service = New(Config{
			Domain: own, Peers: map[string]string{partner: "https://" + partner, third: "https://" + third}, Key: keyOf(own),
			Transport: f, Database: db, Clients: f, Policy: f, Log: log,
		})
		f.spaces = spaces.New(spaces.Config{Database: db, CheckMember: func(*store.Tx, wire.Space, string, string) error { return nil }})
		f.server = api.New(api.Config{Service: f.spaces, Hub: hub.New(), WritesPerSecond: 100, Federation: f.service, Log: log})
		test(f)
	})
}

func (f *fixture) create(n int, members ...string) {
	f.Helper()
	in := wire.NewSpace{ID: spaceID(n), Kind: wire.Group}
	for _, account := range members {
		in.Members = append(in.Members, wire.Member{Account: account, Role: wire.Moderator})
	}
	if _, err := f.spaces.Spaces.Create(f.Context(), alice, in); err != nil {
		f.Fatal(err)
	}
}

func (f *fixture) newRequest(method, path string, body any) *http.Request {
	text, err := json.Marshal(body)
	if err != nil {
		f.Fatal(err)
	}
	r := httptest.NewRequestWithContext(f.Context(), method, path, strings.NewReader(string(text)))
	r.Header.Set("Content-Type", "application/json")
	return r
}

func signAs(domain string) string { return formatCredentials(keyOf(domain), domain, own, time.Now()) }

// callAsPeer returns the status of a request from another appliance.
func (f *fixture) callAsPeer(authorization, account, method, path string, body any) int {
	r, w := f.newRequest(method, BasePath+path, body), httptest.NewRecorder()
	r.Header.Set("Authorization", authorization)
	r.Header.Set(accountHeader, account)
	f.service.Handler(f.server, f.spaces.Members).ServeHTTP(w, r)
	return w.Code
}

func (f *fixture) callAsAlice(path string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	f.server.ServeAs(w, f.newRequest(http.MethodGet, wire.BasePath+path, nil), api.Caller{Account: alice})
	return w
}

// deliver sends an event from a peer, and returns what reached the clients.
func (f *fixture) deliver(from string, event wire.Event, recipients ...string) []string {
	f.Helper()
	f.published = nil
	if status := f.callAsPeer(signAs(from), "", http.MethodPost, "/events", batch{Deliveries: []delivery{{recipients, event}}}); status != http.StatusNoContent {
		f.Fatalf("status %d", status)
	}
	return f.published
}

func TestPeerSpeaksOnlyForItsAccounts(t *testing.T) {
	each(t, func(f *fixture) {
		f.create(1, bob, carol)
		valid, space, now := signAs(partner), "/spaces/"+spaceID(1), time.Now()
		for name, c := range map[string]struct {
			authorization, account, method, path string
			body                                 any
			status                               int
		}{
			"member":                 {valid, bob, "GET", space, nil, 200},
			"no credentials":         {"", bob, "GET", space, nil, 401},
			"key of another peer":    {formatCredentials(keyOf(third), partner, own, now), bob, "GET", space, nil, 401},
			"other recipient":        {formatCredentials(keyOf(partner), partner, third, now), bob, "GET", space, nil, 401},
			"expired":                {formatCredentials(keyOf(partner), partner, own, now.Add(-time.Hour)), bob, "GET", space, nil, 401},
			"not a peer":             {signAs("d.example"), "u_dan@d.example", "GET", space, nil, 401},
			"local account":          {valid, alice, "GET", space, nil, 403},
			"account of a third":     {valid, carol, "GET", space, nil, 403},
			"bot":                    {valid, "b_helper@" + partner, "GET", space, nil, 403},
			"admit a local user":     {valid, "", "POST", "/admission", admission{[]string{bob, alice}}, 204},
			"admit a local bot":      {valid, "", "POST", "/admission", admission{[]string{bob, "b_helper@" + own}}, 403},
			"not a member":           {valid, "u_eve@" + partner, "GET", space, nil, 404},
			"create a space":         {valid, bob, "POST", "/spaces", wire.NewSpace{ID: spaceID(2), Kind: wire.Group}, 404},
			"leave the space's path": {valid, bob, "GET", space + "/files/../../../holds", nil, 404},
			"remove another member":  {valid, bob, "PATCH", space + "/members", wire.MemberChange{Remove: []string{alice}}, 403},
			"add a member":           {valid, bob, "PATCH", space + "/members", wire.MemberChange{Add: []wire.Member{{Account: "u_eve@" + partner, Role: wire.Participant}}}, 403},
			"malformed batch":        {valid, "", "POST", "/events", "text", 400},
			"oversized batch":        {valid, "", "POST", "/events", batch{Resync: make([]membership, maxBatchItems+1)}, 413},
		} {
			if status := f.callAsPeer(c.authorization, c.account, c.method, c.path, c.body); status != c.status {
				f.Errorf("%s: status %d, want %d", name, status, c.status)
			}
		}
		if got := f.service.Stats().Unauthenticated; got != 5 {
			f.Errorf("counted %d unauthenticated requests, want 5", got)
		}
	})
}

func TestPeerSpeaksOnlyAboutItsSpaces(t *testing.T) {
	each(t, func(f *fixture) {
		f.create(1)
		if got := f.deliver(partner, wire.Event{Type: wire.TypeSpace, Space: spaceID(2)}, alice, carol); !slices.Equal(got, []string{"space[" + alice + "]"}) {
			f.Errorf("own space: %v", got)
		}
		for name, got := range map[string][]string{
			"local space":           f.deliver(partner, wire.Event{Type: wire.TypeSpace, Space: spaceID(1)}, alice),
			"space of another peer": f.deliver(third, wire.Event{Type: wire.TypeSpace, Space: spaceID(2)}, alice),
			"unannounced space":     f.deliver(partner, wire.Event{Type: wire.TypeRead, Space: spaceID(3)}, alice),
			"event of the socket":   f.deliver(partner, wire.Event{Type: wire.TypeRefused, Space: spaceID(2)}, alice),
			"no message":            f.deliver(partner, wire.Event{Type: wire.TypeMessage, Space: spaceID(2)}, alice),
		} {
			if len(got) > 0 {
				f.Errorf("%s: delivered %v", name, got)
			}
		}
		if w := f.callAsAlice("/spaces/" + spaceID(1)); w.Code != http.StatusOK || f.service.Stats().Forwarded != 0 {
			f.Errorf("a peer took over a local space: %s", w.Body)
		}
	})
}

func TestResponsesOfPeerAreContained(t *testing.T) {
	each(t, func(f *fixture) {
		f.deliver(partner, wire.Event{Type: wire.TypeSpace, Space: spaceID(1)}, alice)
		path := "/spaces/" + spaceID(1) + "/messages"
		f.answer = func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "text/html")
			w.Header().Set("Set-Cookie", "a=b")
		}
		if w := f.callAsAlice(path); w.Code != http.StatusOK || len(w.Header()) != 1 || w.Header().Get("Content-Type") != "application/json" {
			f.Errorf("got %d %v", w.Code, w.Header())
		}
		for status, want := range map[int]int{302: 503, 401: 503, 409: 409} {
			f.answer = func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(status)
				writeJSON(w, wire.Problem{Status: http.StatusUnauthorized, Code: wire.CodeConflict})
			}
			if got := f.callAsAlice(path).Code; got != want {
				f.Errorf("status %d became %d, want %d", status, got, want)
			}
		}
	})
}

func TestMergedList(t *testing.T) {
	each(t, func(f *fixture) {
		hosted := []wire.Space{
			{ID: spaceID(2), Domain: partner, Kind: wire.Group},
			{ID: spaceID(4), Domain: partner, Kind: wire.Direct, Peer: bob},
			{ID: spaceID(5), Domain: partner, Kind: wire.Direct, Peer: "u_colleague@" + own},
			{ID: spaceID(6), Domain: own, Kind: wire.Group},
			{ID: spaceID(7), Domain: partner, Kind: wire.Group}, // also local
		}
		for _, n := range []int{1, 3, 7} {
			f.create(n)
		}
		for _, space := range hosted {
			f.deliver(partner, wire.Event{Type: wire.TypeSpace, Space: space.ID}, alice)
		}
		expectList := func(want string) {
			f.Helper()
			got := ""
			for page, after := (wire.Spaces{More: true}), ""; page.More; after = page.Spaces[len(page.Spaces)-1].ID {
				page = wire.Spaces{}
				if w := f.callAsAlice("/spaces?limit=2&after=" + after); json.Unmarshal(w.Body.Bytes(), &page) != nil || len(page.Spaces) == 0 {
					f.Fatal(w.Body)
				}
				for _, s := range page.Spaces {
					got += s.ID[35:] + map[bool]string{true: "x"}[s.External] + map[bool]string{true: "?"}[s.Unreachable] + " "
				}
			}
			if got != want {
				f.Errorf("got %q, want %q", got, want)
			}
		}
		answer := func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Host != partner {
				f.Errorf("%s was asked about an account without a space there", r.URL.Host)
			}
			writeJSON(w, wire.Spaces{Spaces: hosted})
		}
		f.answer = answer
		expectList("1 2x 3 4x 7 ")
		f.answer = nil
		expectList("1 2x? 3 4x? 7 ")
		f.answer, hosted = answer, hosted[1:]
		expectList("1 3 4x 7 ")
		f.answer = nil
		expectList("1 3 4x? 7 ")
	})
}

func TestOverflowBecomesResync(t *testing.T) {
	each(t, func(f *fixture) {
		f.create(1, bob, carol)
		var sent []batch
		f.answer = func(w http.ResponseWriter, r *http.Request) {
			var b batch
			if err := readJSON(w, r, &b); err != nil { // the version probe
				f.server.WriteError(w, err)
				return
			}
			sent = append(sent, b)
		}
		p := f.service.peers[partner]
		p.backlog.take()
		f.service.Publish([]string{alice, bob}, wire.Event{Type: wire.TypeMessage, Message: &wire.Message{Content: &wire.Sealed{Data: make([]byte, maxBacklogBytes)}}})
		pending, lost := p.backlog.take()
		if err := f.service.sendBatch(f.Context(), p, pending, lost); err != nil {
			f.Fatal(err)
		}
		if len(sent) != 2 || len(sent[0].Deliveries) != 0 || !slices.Equal(sent[1].Resync, []membership{{bob, spaceID(1)}}) {
			f.Errorf("sent %+v", sent)
		}
	})
}

func FuzzParseCredentials(f *testing.F) {
	now := time.Unix(1_800_000_000, 0)
	f.Add(formatCredentials(keyOf(partner), partner, own, now))
	f.Add(scheme + " a~-9223372036854775808~")
	f.Fuzz(func(t *testing.T, header string) {
		if c, err := parseCredentials(header, now); err == nil && now.Sub(time.Unix(c.issued, 0)).Abs() > maxClockSkew {
			t.Errorf("accepted the time %d", c.issued)
		}
	})
}

func TestOnlyTheHomeRings(t *testing.T) {
	each(t, func(f *fixture) {
		var rung []string
		f.service.OnRing = func(account, space string, _ int64) { rung = append(rung, account+space) }
		f.deliver(partner, wire.Event{Type: wire.TypeSpace, Space: spaceID(1)}, alice)
		rings := batch{Rings: []ring{{membership{alice, spaceID(1)}, 1}, {membership{alice, spaceID(2)}, 1}, {membership{bob, spaceID(1)}, 1}}}
		for _, from := range []string{partner, third} {
			f.callAsPeer(signAs(from), "", http.MethodPost, "/events", rings)
		}
		if len(rung) != 1 || rung[0] != alice+spaceID(1) || f.service.Stats().RefusedEvents != 5 {
			f.Errorf("rang %v; %+v", rung, f.service.Stats())
		}
	})
}
