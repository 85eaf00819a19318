// Package probe tests a TURN relay as a client, and names the likely cause of a failure. Call
// [ParseTargets], then [Run].
package probe

import (
	"bytes"
	"context"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
)

// Config configures Run.
type Config struct {
	Username, Password string
	Roots              *x509.CertPool // nil: those of the system
	Peer               netip.AddrPort // if valid, the relay must permit a channel to it
	Timeout            time.Duration  // of each step
}

// Status is the outcome of a test.
type Status string

// The outcomes.
const (
	Passed  Status = "ok"
	Warning Status = "warning" // not all could be tested, or what failed is optional
	Failed  Status = "FAILED"
)

// Result describes the test of one address.
type Result struct {
	Server string
	Status Status
	Detail string
}

// The sizes of a full video packet, and of one that fits any MTU. They need no padding on a stream.
const payloadSize, smallPayloadSize = 1200, 100

// sampledPorts is the number of allocations that must pass, because a firewall may open only a part of the range.
const sampledPorts = 8

// Run tests a target at each address of its host.
func Run(cfg Config, t Target) []Result {
	ctx, cancel := context.WithTimeout(context.Background(), cfg.Timeout)
	defer cancel()
	addrs, err := net.DefaultResolver.LookupNetIP(ctx, "ip", t.Host)
	if err != nil {
		return []Result{{t.Host, Failed, "DNS has no address for the host: " + err.Error()}}
	}
	var results []Result
	for _, addr := range addrs {
		p := prober{cfg: &cfg, target: t, server: netip.AddrPortFrom(addr.Unmap(), t.Port), payload: make([]byte, payloadSize)}
		_, _ = rand.Read(p.payload) // never fails
		status, detail, err := p.testRelay()
		for passed := 1; passed < sampledPorts && status == Passed && err == nil; passed++ {
			if _, _, failure := p.testRelay(); p.lostData {
				err = fmt.Errorf("some relayed ports work, but %w", failure)
			}
		}
		switch {
		case err == nil:
		case t.Implied && t.Transport == DTLS:
			status, detail = Warning, explainError(t, err)+" (browsers do not need DTLS)"
		case hasNoRoute(err) && slices.ContainsFunc(results, func(r Result) bool { return r.Status != Failed }):
			status, detail = Warning, explainError(t, err) // the resolver sorts such addresses last
		default:
			status, detail = Failed, explainError(t, err)
		}
		results = append(results, Result{p.server.String(), status, detail})
	}
	return results
}

// prober tests one transport at one address.
type prober struct {
	cfg     *Config
	target  Target
	server  netip.AddrPort
	payload []byte

	lostData bool // the relay accepted the requests, but the payload did not arrive
}

// relaysSmallPackets repeats the test with a small payload, on the same relayed port.
func (p *prober) relaysSmallPackets(c *client) bool {
	small := prober{cfg: p.cfg, target: p.target, server: p.server, payload: p.payload[:smallPayloadSize]}
	_, _, err := small.testData(c)
	return err == nil && !small.lostData
}

// isBehindSameNAT reports whether the client reaches the relay without passing the NAT that has the relayed address.
func (p *prober) isBehindSameNAT(c *client) bool {
	server, relayed := p.server.Addr(), c.relayed.Addr()
	return relayed != server && (server.IsLoopback() || c.mapped.Addr() == server || !isPublic(server) && isPublic(relayed))
}

var errNoHairpin = errors.New("this machine is behind the relay's NAT, which may not hairpin; repeat the test from another network")

func (p *prober) openAllocation() (*client, error) {
	c, err := dialRelay(p.cfg, p.target, p.server)
	if err != nil {
		return nil, err
	}
	if err := c.allocate(); err != nil {
		c.close()
		return nil, err
	}
	return c, nil
}

var errRelayPortClosed = errors.New("open the relay's UDP port range (turn.first_port to turn.last_port) in the firewall and the NAT, " +
	"unless this machine's own network blocks UDP")

func (p *prober) testRelay() (Status, string, error) {
	c, err := p.openAllocation()
	if err != nil {
		return Failed, "", err
	}
	defer c.close()
	isPrivate := !isPublic(c.relayed.Addr()) && isPublic(p.server.Addr())
	if isPrivate && (!p.cfg.Peer.IsValid() || isPublic(p.cfg.Peer.Addr())) {
		return Failed, "", fmt.Errorf("the relay gives out the private address %s; set media.public_addresses, "+
			"or pass --peer if it serves only a media server in its own network", c.relayed.Addr())
	}
	if p.cfg.Peer.IsValid() {
		if _, err = c.bindChannel(p.cfg.Peer, nil); errors.Is(err, errForbidden) {
			err = fmt.Errorf("the relay refuses the peer; add %q to turn.allow_peers, and check turn.deny_peers", p.cfg.Peer)
		}
		if err != nil {
			return Failed, "", err
		}
	}
	if isPrivate {
		return Warning, fmt.Sprintf("bound a channel to %s; the relayed address %s is private, so it serves only peers in its own network", p.cfg.Peer, c.relayed), nil
	}
	status, detail, err := p.testData(c)
	if p.lostData && p.relaysSmallPackets(c) {
		err = fmt.Errorf("packets of %d bytes pass, but those of %d are lost, as video would be; "+
			"check the path's MTU, and that firewalls pass fragments", smallPayloadSize, payloadSize)
	}
	return status, detail, err
}

func (p *prober) testData(c *client) (_ Status, _ string, err error) {
	obstacle := "this connection is of another address family"
	if c.mapped.Addr().Is4() == c.relayed.Addr().Is4() {
		switch err := p.relayToSocket(c); {
		case errors.Is(err, errRelayPortClosed) && p.cfg.Peer.Addr() == c.relayed.Addr():
			return Warning, err.Error() + " (peers on the relay's machine do not need it)", nil
		case errors.Is(err, errNoHairpin):
			obstacle = err.Error()
		case errors.Is(err, errForbidden):
			obstacle = fmt.Sprintf("the peer policy refuses this machine (%s)", c.mapped.Addr())
		default:
			return Passed, fmt.Sprintf("relayed data both ways through %s", c.relayed), err
		}
	}
	if err = p.relayToAllocation(c); errors.Is(err, errForbidden) {
		return Warning, fmt.Sprintf("allocated %s, but relayed nothing, because %s", c.relayed, obstacle), nil
	}
	return Warning, fmt.Sprintf("relayed data between two allocations; %s was not tested from outside, because %s", c.relayed, obstacle), err
}

func isPublic(a netip.Addr) bool { return a.IsGlobalUnicast() && !a.IsPrivate() }

// relayToSocket makes this machine the peer. The peer sends first, which opens a NAT in front of it.
func (p *prober) relayToSocket(c *client) error {
	if _, err := c.sendRequest(methodCreatePermission, func(b *stun.Builder) { b.XORAddress(attrPeerAddress, c.mapped) }); err != nil {
		return err
	}
	var from netip.AddrPort
	socket, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(c.relayed))
	if err == nil {
		defer socket.Close()
		err = c.exchange(newSender(socket, p.payload), func(frame []byte) bool {
			var m stun.Message
			if m.Parse(frame) == nil && m.Type.Method() == methodData && bytes.Contains(frame, p.payload) {
				from = getAddress(&m, attrPeerAddress)
			}
			return from.IsValid()
		})
	}
	if err != nil && p.isBehindSameNAT(c) {
		return errNoHairpin
	}
	p.lostData = err != nil
	switch {
	case err != nil && c.relayed.Addr() != p.server.Addr():
		return fmt.Errorf("nothing arrives at the relayed address %s; if that is not the relay's public address, "+
			"set media.public_addresses, and otherwise open its port range", c.relayed)
	case err != nil:
		return fmt.Errorf("nothing arrives at the relayed address %s; %w", c.relayed, errRelayPortClosed)
	}
	frame, err := c.bindChannel(from, p.payload)
	if err != nil {
		return err
	}
	peer := client{cfg: p.cfg, conn: socket}
	if peer.exchange(newSender(c.conn, frame), p.matchPayload) != nil || c.exchange(newSender(socket, p.payload), func(b []byte) bool { return bytes.Equal(b, frame) }) != nil {
		p.lostData = true
		return fmt.Errorf("data arrives at %s, but a channel loses it; check the relay's outbound firewall, "+
			`that its NAT preserves ports, and whether turn.engine = "batch" helps`, c.relayed)
	}
	return nil
}

// relayToAllocation makes a second allocation the peer.
func (p *prober) relayToAllocation(first *client) error {
	second, err := p.openAllocation()
	if err != nil {
		return err
	}
	defer second.close()
	frame, err := first.bindChannel(second.relayed, p.payload)
	if err == nil {
		_, err = second.bindChannel(first.relayed, nil)
	}
	if err == nil && second.exchange(newSender(first.conn, frame), p.matchPayload) != nil {
		p.lostData = true
		return fmt.Errorf("data from %s does not reach %s; check the relay's public address", first.relayed, second.relayed)
	}
	return err
}

func (p *prober) matchPayload(frame []byte) bool { return bytes.HasSuffix(frame, p.payload) }

func newSender(conn net.Conn, b []byte) func() error {
	return func() error {
		_, err := conn.Write(b)
		return err
	}
}
