//go:build linux

package clustertest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/probe"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// ringingDialer lets each call ring until the test takes it from answer, or the host cancels.
type ringingDialer struct {
	answer   chan phonelink.DialRequest
	canceled chan struct{}
}

func (d ringingDialer) Dial(ctx context.Context, r phonelink.DialRequest, ringing func()) error {
	ringing()
	select {
	case d.answer <- r:
		return nil
	case <-ctx.Done():
		d.canceled <- struct{}{}
		return ctx.Err()
	}
}

// A gateway that is connected to one node serves a meeting on another. A telephone in the meeting
// and one in its lobby both survive a takeover.
func TestTelephonesOnAnyNode(t *testing.T) {
	suite.Require(t, suite.Cluster)
	cluster := startCluster(t, lab.Config{})
	m := openMeeting(t, cluster)
	host := m.join("host", asHost, withE2EE, withoutVideo)
	must.Succeed(t, client.EncryptionOf(host.Client).SetPolicy(must.Context(t), wire.EncryptionRequired, false))
	entry := cluster.Others(m.findOwner())[0]
	link := must.Get(phonelink.New(phonelink.Config{
		URL: entry.URL, TLS: cluster.TLS, Token: phonelink.DeriveToken(must.Get(token.LoadSeed(datadir.Seed(entry.DataDir)))(t)),
	}))(t)
	link.SetDialIn(phonelink.DialIn{DialOut: true})
	dialer := ringingDialer{make(chan phonelink.DialRequest), make(chan struct{}, 1)}
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() { _ = link.Run(t.Context(), phonelink.Handlers{Dialer: dialer}) })
	must.Eventually(t, func() error {
		if !link.Connected() {
			return errors.New("the gateway is not connected")
		}
		return nil
	})

	hasRung := false
	ring := func() string {
		call := must.Get(client.DialOut(must.Context(t), host.Client, "+12025550100"))(t)
		must.Eventually(t, func() error {
			events := probe.EventsOf[*wire.CallChanged](host)
			// The node learns that the gateway dials out just after the link is up.
			if !hasRung && slices.ContainsFunc(events, func(e *wire.CallChanged) bool { return e.Call == call && e.State == wire.CallFailed }) {
				call = must.Get(client.DialOut(must.Context(t), host.Client, "+12025550100"))(t)
			}
			if !slices.ContainsFunc(events, func(e *wire.CallChanged) bool { return *e == wire.CallChanged{Call: call, State: wire.CallRinging} }) {
				return fmt.Errorf("the call does not ring after %d events", len(events))
			}
			return nil
		})
		hasRung = true
		return call
	}
	must.Succeed(t, client.CancelDialOut(must.Context(t), host.Client, ring()))
	select {
	case <-dialer.canceled:
	case <-must.Context(t).Done():
		t.Fatal("the gateway did not learn of the cancellation")
	}
	ring()
	called := must.Get(link.Join(must.Context(t), (<-dialer.answer).Ticket, client.Config{Name: "called"}))(t)
	defer called.Close()
	ticket := must.Get(link.Resolve(must.Context(t), phonelink.ResolveRequest{Room: m.Room}))(t)
	running.Go(func() {
		if caller, err := link.Join(t.Context(), ticket, client.Config{Name: "caller"}); err == nil {
			<-t.Context().Done()
			_ = caller.Close()
		}
	})
	await := func(connectors, waiting int) {
		t.Helper()
		must.Eventually(t, func() error {
			own, theirs := client.EncryptionOf(host.Client).Status(), client.EncryptionOf(called).Status()
			if len(own.Members) != 1+connectors || own.SecurityCode != theirs.SecurityCode || len(host.Waiting()) != waiting {
				return fmt.Errorf("the host has %+v, and the lobby holds %+v", own, host.Waiting())
			}
			return nil
		})
	}
	await(1, 1)

	participant := called.Participant()
	killProtectedOwner(t, m)
	must.Succeed(t, client.AdmitTelephones(must.Context(t), host.Client, host.Waiting()[0].Knock))
	await(2, 0)
	if called.Participant() != participant {
		t.Error("the telephone had to rejoin")
	}
}
