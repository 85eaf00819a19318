// Package xmpp implements the XMPP gateway, a content service that connects to an XMPP server as an
// external component (docs/operate/xmpp.md). List [Definition] in the content process.
//
// Guarantees:
//   - A message goes only to the contact that the KMS lists in its space.
//   - A user's address comes from the identity service through the KMS, not from the appliance.
//   - A message leaves the outbox when the server has processed it, or with a notice of its failure.
//   - Only the process with the lease is connected.
package xmpp

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/content/xmpp/component"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/feature/messaging/xmpplink"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/kms/keyring"
)

const (
	// leaseTimeout ends the connection before the appliance gives the lease to another process.
	leaseTimeout = 3*contentlink.LeaseInterval + time.Second
	// yieldAfter is how long connecting may fail before another process gets a turn.
	yieldAfter     = 15 * time.Second
	cleanupTimeout = 2 * time.Second
)

// Definition is the XMPP gateway.
var Definition = content.Definition{Name: wire.XMPPService, Type: keyring.XMPP, Settings: &Schema, New: func(env content.Env) (content.Service, error) {
	parsed, err := parseSettings(env.Settings, env.Domain)
	g := &gateway{store: newConversationStore(env, parsed), env: env}
	g.outbox.store = g.store
	return content.Service{Run: g.followLease, Check: g.checkHealth}, err
}}

// gateway keeps one connection while it has the lease.
type gateway struct {
	env       content.Env
	store     *conversationStore
	outbox    outbox
	connected atomic.Bool
	changed   run.Bell // of connected

	mu       sync.Mutex
	obstacle string // that the appliance reports
}

func (g *gateway) checkHealth() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.obstacle != "" {
		return errors.New(g.obstacle)
	}
	return nil
}

func (g *gateway) clearObstacle() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.obstacle = ""
}

func (g *gateway) followLease(ctx context.Context) error {
	claim := contentlink.Claim{Feed: g.env.Domain + "/" + wire.XMPPService, Holder: rand.Text()}
	for ; ctx.Err() == nil; run.Sleep(ctx, contentlink.LeaseInterval) {
		if granted, _ := contentlink.ClaimFeed.Call(ctx, g.env.Core, claim); granted { // the link logs a failure
			g.holdLease(ctx, claim)
		}
	}
	return nil
}

func (g *gateway) holdLease(service context.Context, claim contentlink.Claim) {
	ctx, cancel := context.WithCancel(service)
	expiry := time.AfterFunc(leaseTimeout, cancel)
	defer expiry.Stop()
	var connecting sync.WaitGroup
	connecting.Go(func() { g.keepConnected(ctx) })
	for lastConnected := time.Now(); ctx.Err() == nil; {
		changed := g.changed.Wait()
		if g.connected.Load() {
			lastConnected = time.Now()
		}
		claim.Yield = time.Since(lastConnected) > yieldAfter
		if granted, err := contentlink.ClaimFeed.Call(ctx, g.env.Core, claim); granted {
			expiry.Reset(leaseTimeout)
			g.reportStatus(ctx)
		} else if err == nil {
			break
		}
		select {
		case <-changed:
		case <-time.After(contentlink.LeaseInterval):
		case <-ctx.Done():
		}
	}
	cancel()
	connecting.Wait()
	if g.clearObstacle(); service.Err() != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(service), cleanupTimeout)
		defer cancel()
		claim.Yield = true
		_, _ = xmpplink.ReportStatus.Call(ctx, g.env.Core, xmpplink.Status{}) // otherwise both expire
		_, _ = contentlink.ClaimFeed.Call(ctx, g.env.Core, claim)
	}
}

func (g *gateway) reportStatus(ctx context.Context) {
	s := g.store
	status := xmpplink.Status{Gateway: s.settings.Gateway, Connected: g.connected.Load(), Refused: s.refused.Load(), Undelivered: s.undelivered.Load()}
	obstacle, err := xmpplink.ReportStatus.Call(ctx, g.env.Core, status)
	if err != nil {
		s.logFailure(ctx, "report the status", err)
		return
	}
	s.refused.Add(-status.Refused)
	s.undelivered.Add(-status.Undelivered)
	g.mu.Lock()
	defer g.mu.Unlock()
	g.obstacle = obstacle
}

func (g *gateway) setConnected(connected bool) {
	g.connected.Store(connected)
	g.changed.Ring()
}

func (g *gateway) keepConnected(ctx context.Context) {
	server := g.env.Dependencies.Track(contentlink.DescribeServer(wire.XMPPService))
	defer server.Remove() // another process may take over
	for retry := (run.Backoff{Shortest: 250 * time.Millisecond, Longest: 5 * time.Second, Steady: time.Minute}); ctx.Err() == nil; {
		start := time.Now()
		conn, err := component.Dial(ctx, g.store.settings.connection)
		if err == nil {
			g.env.Log.Info("connected to the XMPP server")
			server.Record(nil)
			g.setConnected(true)
			err = newSession(conn, g.store).serveConnection(ctx, &g.outbox)
			g.setConnected(false)
		}
		if ctx.Err() == nil {
			if server.ReadStatus().Error == "" {
				g.env.Log.Warn("no connection to the XMPP server; retrying", "err", err)
			}
			server.Record(fmt.Errorf("no connection to the XMPP server: %s", fmt.Sprint(err))) // not wrapped: a lost session may be context.Canceled
			g.store.logFailure(ctx, "expire messages", g.outbox.forwardMessages(ctx, nil))
			retry.Wait(ctx, time.Since(start))
		}
	}
}
