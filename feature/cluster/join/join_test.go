package join

import (
	"context"
	"io"
	"log/slog"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/link/linktest"
	"github.com/sotto-edge/sotto/feature/cluster/pki"
	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestMalformedRequestsAreRefused(t *testing.T) {
	var pin pki.Pin
	cluster := linktest.NewCluster(t)
	l := cluster.Start("a", func(cfg *link.Config) { pin = cfg.Identity.Authority().Pin() }).ListenAnonymous(kinds[Appliances].protocol)
	addr, _ := cluster.Addr("a")
	s := NewServer(Config{Dir: t.TempDir(), Observe: func(Candidate, string, error) {}, Log: slog.New(slog.DiscardHandler)})
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan error)
	go func() { done <- s.Serve(ctx, l) }()
	defer func() {
		cancel()
		<-done
	}()

	key := string(pki.NewKey().ID())
	for message, want := range map[string]string{
		"]":                                   "malformed",
		strings.Repeat("[", maxRequestSize):   "malformed",
		`{"name":"../b","key":"` + key + `"}`: "malformed",
		`{"name":"b","key":"1"}`:              "malformed",
		`{"name":"b","key":"` + key + `"}`:    "token is unknown",
	} {
		c, err := link.DialPinned(ctx, addr.String(), pin, s.Protocol())
		if err != nil {
			t.Fatal(err)
		}
		io.WriteString(c, message)
		if got, _ := io.ReadAll(c); !strings.Contains(string(got), want) || strings.Contains(string(got), "admission") {
			t.Errorf("%.40s: got %s", message, got)
		}
		c.Close()
	}
	if got := s.Stats(); got != (Stats{Malformed: 4, RefusedToken: 1}) {
		t.Errorf("counted %+v", got)
	}
}

func TestIdleLinksDoNotBlockRequests(t *testing.T) {
	l := must.Get(net.Listen("tcp", "127.0.0.1:0"))(t)
	s := NewServer(Config{Dir: t.TempDir(), Observe: func(Candidate, string, error) {}, Log: slog.New(slog.DiscardHandler)})
	go s.Serve(t.Context(), l)
	var c net.Conn
	for range maxWaiting + 50 {
		c = must.Get(net.Dial("tcp", l.Addr().String()))(t)
		defer c.Close()
	}
	io.WriteString(c, `{"name":"b","key":"`+string(pki.NewKey().ID())+`"}`)
	if got, _ := io.ReadAll(c); !strings.Contains(string(got), "token is unknown") {
		t.Errorf("got %q", got)
	}
	s.waiting.mu.Lock()
	defer s.waiting.mu.Unlock()
	if n := len(s.waiting.conns); n > maxWaiting {
		t.Errorf("%d connections wait", n)
	}
}

func TestTokenAdmitsOnlyItsKind(t *testing.T) {
	for kind, want := range map[Kind]string{Appliances: "a cluster of appliances", Relays: "a cluster of relays"} {
		var pin pki.Pin
		cluster := linktest.NewCluster(t)
		cluster.Start("a", func(cfg *link.Config) { pin = cfg.Identity.Authority().Pin() }).ListenAnonymous(kinds[kind].protocol)
		addr, _ := cluster.Addr("a")
		token := must.Get(Issue(t.TempDir(), addr, pin, time.Now().Add(time.Hour), grant.Lineage{}))(t)
		_, err := Redeem(t.Context(), token, Candidate{Name: "b", Key: pki.NewKey().ID(), Kind: Appliances + Relays - kind})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error %v, want %q", err, want)
		}
	}
}
