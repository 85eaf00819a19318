package push

import (
	"context"
	"crypto/ecdh"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/calls"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/feature/messaging/status"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestQueries(t *testing.T) { storetest.Check(t, spaces.Domain, Domain) }

const (
	alice, bob = "u_alice@example.org", "u_bob@example.org"
	spaceID    = "00000000-0000-4000-8000-000000000001"
)

// exampleKeys are those of RFC 8291 §5.
var exampleKeys = wire.PushKeys{P256DH: "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4", Auth: "BTBZMqHH6r4Tts7J_aSIgg"}

func TestEncryptMatchesRFC8291(t *testing.T) {
	decode := func(text string) []byte {
		data, err := base64.RawURLEncoding.DecodeString(text)
		must.Succeed(t, err)
		return data
	}
	ephemeral, err := ecdh.P256().NewPrivateKey(decode("yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw"))
	must.Succeed(t, err)
	to := subscription{publicKey: decode(exampleKeys.P256DH), auth: decode(exampleKeys.Auth)}
	body, err := encrypt(to, ephemeral, decode("DGv6ra1nlYgDCS1FRnbzlw"), []byte("When I grow up, I want to be a watermelon"), 0)
	must.Succeed(t, err)
	const want = "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_" +
		"yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN"
	if got := encodeBase64(body); got != want {
		t.Errorf("got %s", got)
	}
}

func TestMalformedSubscriptionsAreRefused(t *testing.T) {
	const endpoint = "https://push.example/a"
	for name, in := range map[string]wire.PushSubscription{
		"http":          {Endpoint: "http://push.example/a", Keys: exampleKeys},
		"no host":       {Endpoint: "https://:443/a", Keys: exampleKeys},
		"credentials":   {Endpoint: "https://user@push.example/a", Keys: exampleKeys},
		"control bytes": {Endpoint: endpoint + "\r\nX: y", Keys: exampleKeys},
		"off the curve": {Endpoint: endpoint, Keys: wire.PushKeys{P256DH: strings.Replace(exampleKeys.P256DH, "sr7", "sr8", 1), Auth: exampleKeys.Auth}},
		"short secret":  {Endpoint: endpoint, Keys: wire.PushKeys{P256DH: exampleKeys.P256DH, Auth: "AAAA"}},
	} {
		_, err := parseSubscription(egress.Guard{}, in)
		if problem, ok := errors.AsType[*wire.Problem](err); !ok || problem.Code != wire.CodeBadRequest {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func FuzzParseSubscription(f *testing.F) {
	f.Add("https://push.example/a", exampleKeys.P256DH, exampleKeys.Auth)
	identity, err := deriveVAPID([32]byte{}, "") // zero is not a valid scalar
	must.Succeed(f, err)
	f.Fuzz(func(t *testing.T, endpoint, key, auth string) {
		to, err := parseSubscription(egress.Guard{}, wire.PushSubscription{Endpoint: endpoint, Keys: wire.PushKeys{P256DH: key, Auth: auth}})
		if err != nil {
			return
		}
		if request, err := (client{vapid: identity}).newRequest(t.Context(), delivery{to: to}); err != nil || request.URL.Scheme != "https" {
			t.Errorf("an accepted subscription yields no HTTPS request: %v", err)
		}
	})
}

// fixture is a space of Alice and Bob, and a push service that answers with the status in the path.
type fixture struct {
	*testing.T
	*Service
	spaces      *spaces.Service
	mock        *httptest.Server
	connections atomic.Int64
	active      bool
	now         time.Time

	mu    sync.Mutex
	paths []string
	sizes map[int]bool
}

func each(t *testing.T, test func(f *fixture)) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		f := &fixture{T: t, now: time.Now(), sizes: map[int]bool{}}
		f.mock = httptest.NewUnstartedServer(http.HandlerFunc(f.serve))
		f.mock.Config.ConnState = func(net.Conn, http.ConnState) { f.connections.Add(1) }
		f.mock.StartTLS()
		t.Cleanup(f.mock.Close)
		db := e.Open(t, spaces.Domain, status.Domain, Domain, calls.Domain)
		guard := egress.Guard{Networks: []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}, Roots: f.mock.Client().Transport.(*http.Transport).TLSClientConfig.RootCAs}
		var err error
		f.Service, err = New(Config{
			Database: db, Secret: [32]byte{1}, Guard: guard, IsActive: func(string) bool { return f.active },
			Log: slog.New(slog.DiscardHandler), Delay: time.Millisecond, Now: func() time.Time { return f.now },
		})
		must.Succeed(t, err)
		f.spaces = spaces.New(spaces.Config{Database: db, Publishers: []spaces.Publisher{f.Service}})
		_, err = f.spaces.Spaces.Create(t.Context(), alice, wire.NewSpace{ID: spaceID, Kind: wire.Group, Members: []wire.Member{{Account: bob, Role: wire.Participant}}})
		must.Succeed(t, err)
		test(f)
	})
}

func (f *fixture) serve(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.paths, f.sizes[len(body)] = append(f.paths, r.URL.Path), true
	status := http.StatusCreated
	_, _ = fmt.Sscanf(r.URL.Path, "/%d", &status)
	w.Header().Set("Location", "/redirected")
	w.WriteHeader(status)
}

func (f *fixture) subscribe(account, device string) {
	f.Helper()
	f.now = f.now.Add(time.Second)
	must.Succeed(f, f.Subscribe(f.Context(), account, device, wire.PushSubscription{Endpoint: f.mock.URL + "/" + device, Keys: exampleKeys}))
}

func (f *fixture) send(mentions ...string) wire.Message {
	f.Helper()
	return f.sendReply(0, mentions...)
}

func (f *fixture) sendReply(thread int64, mentions ...string) wire.Message {
	f.Helper()
	space, err := f.spaces.Spaces.Get(f.Context(), alice, spaceID)
	must.Succeed(f, err)
	content := wire.Sealed{Key: "kms://example.org/keys/" + spaceID, Data: []byte("ciphertext")}
	m, err := f.spaces.Messages.Send(f.Context(), alice, spaceID, wire.NewMessage{ID: rand.Text(), Epoch: space.Epoch, Thread: thread, Content: content, Mentions: mentions})
	must.Succeed(f, err)
	return m
}

// expect processes what has happened, and compares the requests to the push service.
func (f *fixture) expect(why string, paths ...string) {
	f.Helper()
	must.Succeed(f, f.processBatch(f.Context()))
	f.queue.wait()
	f.mu.Lock()
	defer f.mu.Unlock()
	if slices.Sort(f.paths); !slices.Equal(f.paths, paths) {
		f.Errorf("%s: got requests %q, want %q", why, f.paths, paths)
	}
	f.paths = nil
}

func TestRepliesReachFollowers(t *testing.T) {
	each(t, func(f *fixture) {
		f.subscribe(bob, "phone")
		thread := f.send().Sequence
		f.expect("the first message", "/phone")
		f.sendReply(thread)
		f.expect("not following")
		f.sendReply(thread, bob)
		f.expect("mentioned", "/phone")
		must.Succeed(f, f.spaces.Spaces.MarkThread(f.Context(), bob, spaceID, wire.ReadMark{Thread: thread, Follow: new(true)}))
		f.sendReply(thread)
		f.expect("following", "/phone")
	})
}

func TestRecipients(t *testing.T) {
	each(t, func(f *fixture) {
		configure := func(settings wire.Settings) {
			must.Succeed(f, f.spaces.Spaces.Configure(f.Context(), bob, spaceID, settings))
		}
		f.subscribe(alice, "own")
		f.subscribe(bob, "laptop")
		f.subscribe(bob, "phone")
		f.expect("a notice of joining")
		f.send()
		m := f.send()
		f.expect("a burst", "/laptop", "/phone")
		_, err := f.spaces.Messages.Delete(f.Context(), alice, spaceID, m.Sequence)
		must.Succeed(f, err)
		f.expect("a change of a message")
		configure(wire.Settings{Read: f.send().Sequence})
		f.expect("read on another device")
		f.active = true
		f.send(bob)
		f.expect("active")
		f.active = false

		statuses := status.Service{Database: f.cfg.Database, Publish: func(wire.AccountStatus) {}}
		must.Get(statuses.Set(f.Context(), bob, wire.Status{SilencedUntil: f.now.Add(time.Hour)}))(f)
		f.send(bob)
		f.expect("do not disturb")
		f.now = f.now.Add(time.Hour)
		f.send()
		f.expect("do not disturb has ended", "/laptop", "/phone")

		configure(wire.Settings{Notify: "none"})
		f.send(bob)
		f.expect("muted")
		configure(wire.Settings{Notify: "mentions"})
		f.send(alice)
		f.expect("not mentioned")
		f.NoteSignOut("laptop")
		f.send(bob)
		f.send()
		f.expect("mentioned, and one device signed out", "/phone")
		if len(f.sizes) != 1 {
			f.Errorf("the bodies differ in size: %v", f.sizes)
		}

		f.now = f.now.Add(subscriptionLifetime)
		f.send(bob)
		f.expect("not renewed")
		f.subscribe(bob, "phone")
		must.Succeed(f, f.cfg.Database.Update(f.Context(), func(tx *store.Tx) error { return Forget(tx, bob) }))
		f.send(bob)
		f.expect("erased")

		f.subscribe(bob, "laptop")
		f.subscribe(bob, "phone")
		f.cfg.CheckLineage = func(_ context.Context, l grant.Lineage) error {
			return map[string]error{"laptop": grant.DeviceWiped}[l.Device]
		}
		f.send(bob)
		f.expect("wiped while the node was down", "/phone")
	})
}

func TestSubscriptionsAreReplaced(t *testing.T) {
	each(t, func(f *fixture) {
		var newest []string
		for i := range maxDevices + 2 {
			f.subscribe(bob, fmt.Sprintf("d%02d", i))
			newest = append(newest, fmt.Sprintf("/d%02d", i))
		}
		must.Succeed(f, f.Subscribe(f.Context(), alice, "same browser", wire.PushSubscription{Endpoint: f.mock.URL + newest[2], Keys: exampleKeys}))
		f.send()
		f.expect("two over the limit, and one endpoint taken by the next sign-in", newest[3:]...)
	})
}

func TestResponses(t *testing.T) {
	each(t, func(f *fixture) {
		for _, status := range []string{"201", "307", "403", "404", "410", "503"} {
			f.subscribe(bob, status)
		}
		f.send()
		f.expect("first message", "/201", "/307", "/403", "/404", "/410", "/503", "/503", "/503")
		f.send()
		f.expect("second message", "/201", "/307", "/403", "/503", "/503", "/503")
		if diff := cmp.Diff(Stats{Sent: 2, Failed: 6, Gone: 2}, f.Stats()); diff != "" {
			f.Error(diff)
		}
	})
}

func TestAddressIsCheckedAtConnectTime(t *testing.T) {
	each(t, func(f *fixture) {
		f.subscribe(bob, "address")
		f.cfg.Guard.Networks = []netip.Prefix{netip.MustParsePrefix("127.0.0.2/32")} // admits any port, but not the mock's address
		f.client.transport = f.cfg.Guard.NewTransport()
		if f.Subscribe(f.Context(), bob, "refused", wire.PushSubscription{Endpoint: f.mock.URL, Keys: exampleKeys}) == nil {
			f.Error("a loopback address was accepted")
		}
		named := strings.Replace(f.mock.URL, "127.0.0.1", "localhost", 1)
		must.Succeed(f, f.Subscribe(f.Context(), bob, "name", wire.PushSubscription{Endpoint: named, Keys: exampleKeys}))
		f.send()
		f.expect("blocked")
		if stats := f.Stats(); stats != (Stats{Blocked: 2}) || f.connections.Load() > 0 {
			f.Errorf("got %+v and %d connections", stats, f.connections.Load())
		}
	})
}

func TestQueuesAreBounded(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	started := make(chan string, maxRequests)
	q := newQueue(func(ctx context.Context, d delivery) time.Duration {
		if ctx.Err() == nil {
			started <- d.to.account
		}
		<-ctx.Done()
		return 0
	})
	defer q.wait()
	defer cancel()
	add := func(account string, space int) bool {
		return q.add(ctx, delivery{to: subscription{account: account}, message: wire.PushMessage{Space: fmt.Sprint(space)}})
	}
	add(alice, -1)
	<-started
	for i := range maxQueuedPerAccount {
		add(alice, i)
	}
	if add(alice, maxQueuedPerAccount) || !add(alice, 0) || q.length() != maxQueuedPerAccount {
		t.Errorf("an account has %d waiting deliveries", q.length())
	}
	if add(bob, 0); <-started != bob {
		t.Error("a stalled account occupies a second request")
	}
	for i := range 2 * maxQueued {
		add(fmt.Sprint(i/maxQueuedPerAccount), i)
	}
	if q.length() > maxQueued {
		t.Errorf("%d deliveries wait", q.length())
	}

	s, err := New(Config{})
	must.Succeed(t, err)
	for range maxNotices + 3 {
		s.Publish(nil, wire.Event{Appended: true, Message: &wire.Message{Kind: wire.Text}})
	}
	if dropped := s.Stats().Dropped; dropped != 3 {
		t.Errorf("dropped %d notices, want 3", dropped)
	}
}

func TestRingRecipients(t *testing.T) {
	each(t, func(f *fixture) {
		f.active = true
		f.subscribe(alice, "caller")
		f.subscribe(bob, "phone")
		ringer := NewRinger(f.Service)
		service := calls.New(calls.Config{Database: f.cfg.Database, Messages: f.spaces.Messages, OnRing: []func(wire.CallState){ringer.Ring}})
		card := wire.NewMessage{ID: rand.Text(), Epoch: must.Get(f.spaces.Spaces.Get(f.Context(), alice, spaceID))(f).Epoch, Content: *f.send().Content}
		call := must.Get(service.Start(f.Context(), alice, spaceID, card))(f)
		expectDevices := func(notify string, want int) {
			f.Helper()
			must.Succeed(f, f.spaces.Spaces.Configure(f.Context(), bob, spaceID, wire.Settings{Notify: notify}))
			if got := must.Get(ringer.selectDevices(f.Context(), call))(f); len(got) != want {
				f.Errorf("with notify = %s, %d devices ring, want %d", notify, len(got), want)
			}
		}
		expectDevices(wire.NotifyMentions, 1)
		expectDevices(wire.NotifyNone, 0)
		statuses := status.Service{Database: f.cfg.Database, Publish: func(wire.AccountStatus) {}}
		must.Get(statuses.Set(f.Context(), bob, wire.Status{SilencedUntil: f.now.Add(time.Hour)}))(f)
		expectDevices(wire.NotifyAll, 0)
	})
}

func TestPhoneRingAndOutcomeArePushed(t *testing.T) {
	each(t, func(f *fixture) {
		f.subscribe(alice, "other")
		f.subscribe(bob, "phone")
		ringer := NewRinger(f.Service)
		ring := func() {
			ringer.RingPhone(bob, f.now, func(context.Context) (string, error) {
				ringer.queue.wait()
				return "missed", nil
			})
			must.Succeed(f, (<-ringer.pending)(f.Context()))
			ringer.queue.wait()
		}
		ring()
		f.expect("a missed call", "/phone", "/phone")
		if !must.Get(ringer.CanRing(f.Context(), bob))(f) {
			f.Error("a subscribed account cannot be rung")
		}
		statuses := status.Service{Database: f.cfg.Database, Publish: func(wire.AccountStatus) {}}
		must.Get(statuses.Set(f.Context(), bob, wire.Status{SilencedUntil: f.now.Add(time.Hour)}))(f)
		ring()
		f.expect("do not disturb")
	})
}
