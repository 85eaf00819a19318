package gossip

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/feature/cluster/link"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/feature/cluster/roster"
)

// An exchange is one JSON request and response on a new link.
const (
	exchangeProtocol = "roster"
	exchangeTimeout  = 3 * time.Second
	// startupTimeout bounds the delay that peers on lost hosts add to a start.
	startupTimeout = 1500 * time.Millisecond
)

type exchangeRequest struct {
	State    *roster.State `json:"state,omitempty"`    // to be merged
	DialBack bool          `json:"dialBack,omitempty"` // test a link to the requester
	Resign   bool          `json:"resign,omitempty"`   // remove the requester
}

type exchangeResponse struct {
	Error    string          `json:"error,omitempty"`
	State    roster.State    `json:"state"`
	Meta     json.RawMessage `json:"meta"`
	Time     time.Time       `json:"time"`
	Database string          `json:"database,omitempty"`
	DialBack string          `json:"dialBack,omitempty"` // why it failed
}

// exchangeResult is a validated response.
type exchangeResult struct {
	exchangeResponse
	peer process
	rtt  time.Duration
	skew time.Duration // by which the peer's clock is ahead
}

func (m *Members) serveExchange(ctx context.Context, c *link.Conn) {
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.NetConn().Close() })()
	c.SetDeadline(time.Now().Add(exchangeTimeout))

	var request exchangeRequest
	var response exchangeResponse
	err := json.NewDecoder(io.LimitReader(c, roster.MaxEncodedSize)).Decode(&request)
	if netErr := net.Error(nil); errors.Is(err, io.EOF) || errors.As(err, &netErr) {
		return
	}
	if err == nil && request.State != nil {
		err = request.State.Validate()
	}
	if err != nil {
		m.dropMalformed(fmt.Errorf("roster message from node %s: %w", c.Peer(), err))
	} else if request.State != nil {
		err = m.mergeRoster(*request.State)
	}
	resigned := err == nil && request.Resign
	if resigned { // the link must stay open for the response, so the removal takes effect afterwards
		err = m.cfg.Roster.Update(withRemoved(c.Peer()))
	}
	if err != nil {
		response.Error = err.Error()
	}
	if request.DialBack {
		ctx, cancel := context.WithTimeout(ctx, exchangeTimeout/2)
		defer cancel()
		if back, err := m.cfg.Links.Dial(ctx, c.Peer(), exchangeProtocol); err != nil {
			response.DialBack = err.Error()
		} else {
			back.Close()
		}
	}
	response.State, response.Meta = m.cfg.Roster.State(), encodeMeta(m.view.selfProcess())
	response.Time, response.Database = time.Now(), m.cfg.Database()
	_ = json.NewEncoder(c).Encode(response) // the requester retries
	if resigned && err == nil {
		m.applyRoster()
		if _, err := m.RotateKey(ctx); err != nil {
			m.cfg.Log.Error("gossip key not rotated", "err", err)
		}
	}
}

func (m *Members) exchange(ctx context.Context, name node.ID, addr netip.AddrPort, request exchangeRequest) (r exchangeResult, err error) {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	c, err := m.cfg.Links.DialAddr(ctx, addr, name, exchangeProtocol)
	if err != nil {
		return r, err
	}
	defer c.Close()
	defer context.AfterFunc(ctx, func() { c.NetConn().Close() })()
	sent := time.Now()
	if err = json.NewEncoder(c).Encode(request); err == nil {
		err = json.NewDecoder(io.LimitReader(c, roster.MaxEncodedSize)).Decode(&r.exchangeResponse)
	}
	if err == nil && r.Error != "" {
		err = errors.New(r.Error)
	}
	if err != nil {
		return r, fmt.Errorf("gossip: exchange with node %s: %w", name, err)
	}
	r.rtt = time.Since(sent)
	r.skew = r.Time.Sub(sent.Add(r.rtt / 2))
	if r.peer, err = parseMeta(r.Meta); err == nil {
		err = r.State.Validate()
	}
	if err != nil {
		err = fmt.Errorf("roster message from node %s: %w", name, err)
		m.dropMalformed(err)
	}
	return r, err
}

func (m *Members) mergeRoster(other roster.State) error {
	return m.updateRoster(func(s roster.State) (roster.State, error) { return s.Merge(other), nil })
}

// syncRoster merges the rosters of this node and a peer, on both.
func (m *Members) syncRoster(ctx context.Context, name node.ID, addr netip.AddrPort) error {
	state := m.cfg.Roster.State()
	r, err := m.exchange(ctx, name, addr, exchangeRequest{State: &state})
	if err != nil {
		return err
	}
	return m.mergeRoster(r.State)
}

// forEachPeer calls f concurrently for every other member, and returns the results in their order.
func forEachPeer[T any](m *Members, f func(peer node.Info) T) []T {
	var peers []node.Info
	for _, n := range m.List() {
		if n.ID != m.cfg.Identity.Name() {
			n.Link, _ = m.Resolve(n.ID)
			peers = append(peers, n)
		}
	}
	results := make([]T, len(peers))
	var wg sync.WaitGroup
	for i, peer := range peers {
		wg.Go(func() { results[i] = f(peer) })
	}
	wg.Wait()
	return results
}

// CheckPeers asks the remembered peers whether this node may start, and fills the list with those
// that answer. Peers that are down are no obstacle. Call it before Start.
func (m *Members) CheckPeers(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, startupTimeout)
	defer cancel()
	key := m.cfg.Identity.KeyID()
	if m.cfg.Roster.Removed(key) {
		return ErrRemoved
	}
	duplicate := make(chan error, 1)
	go func() {
		own, _ := m.cfg.Roster.State().Find(key)
		duplicate <- m.checkDuplicate(ctx, own.Addr)
	}()
	errs := forEachPeer(m, func(peer node.Info) error {
		r, err := m.exchange(ctx, peer.ID, peer.Link, exchangeRequest{})
		var refusal *link.Refusal
		switch own := m.cfg.Database(); {
		case errors.As(err, &refusal) && refusal.Reason == link.Removed:
			return ErrRemoved
		case refusal != nil && refusal.Reason == link.BadVersion:
			return err
		case err != nil:
			return nil
		case own != "" && r.Database != "" && r.Database != own:
			return fmt.Errorf("node %s uses a different database: store.database must name the same PostgreSQL database on every node", peer.ID)
		}
		if err := r.peer.checkVersion(); err != nil && r.peer.WitnessOnly {
			return nil // gossip keeps it out, and it serves nobody
		} else if err != nil {
			return err
		}
		m.view.observe(r.peer, true)
		return m.mergeRoster(r.State)
	})
	for _, err := range append([]error{<-duplicate}, errs...) {
		if err != nil {
			return err
		}
	}
	return nil
}

// checkDuplicate returns ErrDuplicate if another process answers with this node's certificate at an
// address other than this node's, as after restoring a backup while the original still runs.
func (m *Members) checkDuplicate(ctx context.Context, addr netip.AddrPort) error {
	self := m.view.selfProcess()
	if !addr.IsValid() || addr == self.Link {
		return nil
	}
	r, err := m.exchange(ctx, self.ID, addr, exchangeRequest{})
	if err != nil || r.peer.key != self.key || r.peer.Incarnation == self.Incarnation || !r.peer.Reachable() {
		return nil
	}
	return fmt.Errorf("%w: node %s answers at %s", ErrDuplicate, self.ID, addr)
}

// Report is the result of testing the paths to one peer.
type Report struct {
	Peer     node.Info
	Outbound error // of a link from this node; if not nil, the remaining fields are unknown
	Inbound  error // of a link from the peer
	UDP      error // of a gossip ping
	RTT      time.Duration
	// ClockSkew is the time by which the peer's clock is ahead, accurate to half the RTT.
	ClockSkew    time.Duration
	SameDatabase bool // also if either node has none
}

// Probe tests the paths to every other member.
func (m *Members) Probe(ctx context.Context) []Report {
	return forEachPeer(m, func(peer node.Info) Report {
		report := Report{Peer: peer}
		r, err := m.exchange(ctx, peer.ID, peer.Link, exchangeRequest{})
		if err != nil {
			report.Outbound = err
			return report
		}
		own := m.cfg.Database()
		report.RTT, report.ClockSkew, report.SameDatabase = r.rtt, r.skew, own == "" || r.Database == "" || own == r.Database
		report.Peer.Version = r.peer.Version
		if back, err := m.exchange(ctx, peer.ID, peer.Link, exchangeRequest{DialBack: true}); err != nil {
			report.Inbound = err
		} else if back.DialBack != "" {
			report.Inbound = errors.New(back.DialBack)
		}
		report.UDP = errors.New("gossip is not running")
		if a := m.agent.Load(); a != nil {
			for range 5 {
				if _, report.UDP = a.list.Ping(r.peer.memberlistName(), net.UDPAddrFromAddrPort(peer.Link)); report.UDP == nil {
					break
				}
			}
		}
		return report
	})
}
