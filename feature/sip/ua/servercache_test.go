package ua

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

// funcResolver has an address for every host, and gets its SRV records from a function.
type funcResolver struct {
	testResolver
	lookUp func(context.Context) ([]*net.SRV, error)
}

func (r funcResolver) LookupSRV(ctx context.Context, _, _, _ string) (string, []*net.SRV, error) {
	records, err := r.lookUp(ctx)
	return "", records, err
}

func TestCallWhileDNSIsSilent(t *testing.T) {
	var silent atomic.Bool
	var carrier atomic.Pointer[netip.AddrPort]
	cfg := Config{Trusted: trustAll, ServersFile: filepath.Join(t.TempDir(), "servers")}
	must.Succeed(t, os.WriteFile(cfg.ServersFile, []byte("damaged"), 0o600))
	cfg.Resolver = funcResolver{testResolver{t: t}, func(ctx context.Context) ([]*net.SRV, error) {
		if silent.Load() {
			<-ctx.Done()
			return nil, ctx.Err()
		}
		return srvRecords(*carrier.Load()), nil
	}}
	a := startAgent(t, cfg)
	p := connectPeer(t, a, UDP)
	carrier.Store(new(addrPort(p.conn.LocalAddr())))
	must.Get(a.Resolve(t.Context(), "sip:carrier.test"))(t)
	silent.Store(true)
	for range 2 {
		ended := inBackground(func() error {
			path := Path{Backups: []string{"sip:backup.test"}}
			call, err := a.Dial(t.Context(), DialOptions{URI: "sip:911@carrier.test", Path: path, Media: newTestMedia("caller").provide})
			if err == nil {
				call.Hangup(t.Context(), 16, "")
			}
			return err
		})
		p.reply(p.expect("INVITE"), 200, "sdp: answer", "Record-Route: <sip:"+newToken()+".test;lr>")
		p.expect("ACK")
		p.reply(p.expect("BYE"), 200)
		wantStatus(t, await(t, ended), 0)
		cfg.Listen = a.Addr(UDP).String()
		a.Close()
		a = startAgent(t, cfg)
	}
}

func TestKnownServersFollowDNS(t *testing.T) {
	type step struct {
		records []*net.SRV
		err     error
		want    uint16
	}
	var current step
	a := startAgent(t, Config{Resolver: funcResolver{testResolver{t: t}, func(context.Context) ([]*net.SRV, error) { return current.records, current.err }}})
	for _, current = range []step{
		{records: []*net.SRV{{Target: "a.test.", Port: 7000}}, want: 7000},
		{err: &net.DNSError{IsTimeout: true}, want: 7000},
		{records: []*net.SRV{{Target: "missing.test.", Port: 7001}}, want: 7000},
		{records: []*net.SRV{{Target: "b.test.", Port: 7002}}, want: 7002},
		{err: &net.DNSError{IsNotFound: true}, want: 5060},
	} {
		if got := must.Get(a.Resolve(t.Context(), "sip:carrier.test"))(t); len(got) != 1 || got[0].Port() != current.want {
			t.Errorf("%+v: got %v", current, got)
		}
	}
	if got := a.Stats().LookupFailures; got != 2 {
		t.Errorf("counted %d failures", got)
	}
}

func TestRequestFollowsMovedServer(t *testing.T) {
	for _, tt := range []struct {
		method string
		status int // of the old server; 0 is silence
	}{{"INVITE", 0}, {"INVITE", 503}, {"INVITE", 403}, {"OPTIONS", 503}, {"REGISTER", 503}} {
		t.Run(fmt.Sprint(tt), func(t *testing.T) {
			t.Parallel()
			const uri = "sip:911@carrier.test"
			records := make(chan []*net.SRV, 1)
			a := startAgent(t, Config{Resolver: funcResolver{testResolver{t: t}, func(ctx context.Context) ([]*net.SRV, error) {
				select {
				case found := <-records:
					return found, nil
				case <-ctx.Done():
					return nil, ctx.Err()
				}
			}}})
			old, moved := connectPeer(t, a, UDP), connectPeer(t, a, UDP)
			records <- srvRecords(addrPort(old.conn.LocalAddr()))
			must.Get(a.Resolve(t.Context(), uri))(t)
			result := make(chan error, 2)
			go func() {
				var err error
				switch tt.method {
				case "INVITE":
					_, err = a.Dial(t.Context(), DialOptions{URI: uri, Media: newTestMedia("caller").provide})
				case "OPTIONS":
					_, err = a.Ping(t.Context(), PingOptions{URI: uri})
				default:
					err = a.Register(t.Context(), RegisterOptions{Registrar: uri, User: "office", Report: func(_ Peer, err error) { result <- err }})
				}
				result <- err
			}()
			req := old.expect(tt.method)
			if records <- srvRecords(addrPort(moved.conn.LocalAddr())); tt.status != 0 {
				old.reply(req, tt.status)
			}
			moved.reply(moved.expect(tt.method), 200, "sdp: answer")
			wantStatus(t, await(t, result), 0)
		})
	}
}
