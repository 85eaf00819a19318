package gateway

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
)

const (
	peerHeader = "Sotto-Peer"
	// peerRequestLifetime bounds the replay of a request, which can ring a phone but yields no audio.
	peerRequestLifetime = 5 * time.Minute
	maxPeerURIs         = 3
	// sealedPrefix starts a session description that holds an encrypted one.
	sealedPrefix = "v=0\r\na=sotto-sealed:"
)

// peerSet reaches the phones at the other gateways of the database. Only the gateway that has a phone's
// connection or NAT binding can call it, so a call is forked to those gateways by SIP. The database's
// key encrypts the request and the SDP with its SRTP keys, and the appliance takes no part.
type peerSet struct {
	g      *Gateway
	table  *store.PeerTable
	others atomic.Pointer[[]store.Peer]
	called atomic.Pointer[netip.Addr] // the local address of the last call from an account
}

// peerRequest asks a gateway to ring a Target, or to hand over the other party of a dialog.
type peerRequest struct {
	Time     time.Time    `json:"time"`
	Target   string       `json:"target,omitempty"` // an extension or account
	Replaces *ua.DialogID `json:"replaces,omitempty"`
	// Account or Trunk has dialed or transferred the call.
	Account   string   `json:"account,omitempty"`
	Trunk     string   `json:"trunk,omitempty"`
	From      callerID `json:"from"`
	LinkedID  string   `json:"linkedId"`
	Transfers int32    `json:"transfers,omitempty"`
	Meeting   bool     `json:"meeting,omitempty"`
	Web       bool     `json:"web,omitempty"` // the transferred party is a web client
}

// sync publishes this gateway's addresses, and reads those of the gateways with the given leases.
func (s *peerSet) sync(ctx context.Context, leases []store.Lease) error {
	owners := []string{s.table.Self()}
	for _, l := range leases {
		owners = append(owners, l.Owner)
	}
	peers, err := s.table.Read(ctx, owners)
	if err != nil {
		return err
	}
	known := s.listOthers()
	s.others.Store(new(peers[1:]))
	for _, peer := range peers[1:] {
		if len(peer.URIs) > 0 && !slices.ContainsFunc(known, func(k store.Peer) bool { return k.Owner == peer.Owner && slices.Equal(k.URIs, peer.URIs) }) {
			s.g.log.Info("sip: found another gateway", "uris", peer.URIs)
		}
	}
	if uris := s.listOwnURIs(); !slices.Equal(uris, peers[0].URIs) {
		return s.table.Publish(ctx, uris)
	}
	return nil
}

// listOwnURIs returns the addresses at which phones reach this gateway.
func (s *peerSet) listOwnURIs() (uris []string) {
	network := s.g.cfg.Network
	plain, secure := s.g.Addrs()
	if !plain.IsValid() {
		if network.ContactHost == "" {
			return nil
		}
		return []string{fmt.Sprintf("sip:%s:%d;transport=tls", network.ContactHost, secure.Port())}
	}
	addrs := []netip.Addr{plain.Addr()}
	if plain.Addr().IsUnspecified() {
		addrs = s.listLocalAddrs()
	}
	for _, addr := range append(addrs[:min(len(addrs), maxPeerURIs-1)], network.PublicAddress) {
		if uri := "sip:" + netip.AddrPortFrom(addr.Unmap(), plain.Port()).String() + ";transport=tcp"; addr.IsValid() && !slices.Contains(uris, uri) {
			uris = append(uris, uri)
		}
	}
	return uris
}

func (s *peerSet) listLocalAddrs() (addrs []netip.Addr) {
	bindings := s.g.agent.Bindings("")
	for _, b := range bindings {
		if b.Peer.Local.IsValid() {
			addrs = append(addrs, b.Peer.Local)
		}
	}
	if called := s.called.Load(); called != nil {
		addrs = append(addrs, *called)
	}
	if len(addrs) == 0 && len(bindings) > 0 { // all were adopted; connecting a UDP socket sends nothing
		if conn, err := net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(bindings[0].Peer.Addr)); err == nil {
			defer conn.Close()
			addrs = append(addrs, conn.LocalAddr().(*net.UDPAddr).AddrPort().Addr())
		}
	}
	if slices.ContainsFunc(addrs, netip.Addr.IsGlobalUnicast) {
		addrs = slices.DeleteFunc(addrs, func(a netip.Addr) bool { return !a.IsGlobalUnicast() })
	}
	slices.SortFunc(addrs, netip.Addr.Compare)
	return slices.Compact(addrs)
}

func (s *peerSet) listOthers() []store.Peer {
	if others := s.others.Load(); others != nil {
		return *others
	}
	return s.table.ListSite()
}

// listBranches returns a branch for each of the other gateways.
func (s *peerSet) listBranches(d *dialing, to callerID, r peerRequest) (branches []branch) {
	r.Time, r.Account, r.Trunk, r.From = time.Now(), d.party.account, d.party.trunkName(), d.from
	r.LinkedID, r.Transfers, r.Meeting = d.linkedID, d.transfers, d.forMeeting
	request, _ := json.Marshal(r) // cannot fail
	for _, peer := range s.listOthers() {
		if len(peer.URIs) == 0 {
			continue
		}
		options := ua.DialOptions{
			URI: peer.URIs[0], Path: ua.Path{Backups: peer.URIs[1:]}, CallID: rand.Text(), From: ua.Identity{User: "gateway"}, Impatient: true,
		}
		options.Headers = []ua.Header{{Name: peerHeader, Value: s.seal(peer.Owner+" "+options.CallID, request)}}
		branches = append(branches, func(ctx context.Context) (*call, *dialFailure) {
			out := d.newLeg(to)
			out.party.gateway, out.record.InterGateway = true, true
			leg, failure := d.runBranch(ctx, out, func() (*ua.Call, *dialFailure) { return out.sendInvite(options) })
			if failure != nil && (failure.hostCause == failedUnreachable || failure.hostCause == failedRefused) {
				s.g.log.Warn("sip: cannot reach the phones of another gateway", "call", d.linkedID, "uri", options.URI, "reason", failure.reason)
			}
			return leg, failure
		})
	}
	return branches
}

func (s *peerSet) readRequest(invite *ua.Invite) (r peerRequest, _ error) {
	text, err := s.open(s.table.Self()+" "+invite.CallID, invite.Header(peerHeader))
	if former := s.table.FindFormer(); err != nil && former != "" {
		text, err = s.open(former+" "+invite.CallID, invite.Header(peerHeader))
	}
	if err != nil || json.Unmarshal(text, &r) != nil {
		return r, errors.New("the request is not from a gateway of this database")
	}
	if time.Since(r.Time).Abs() > peerRequestLifetime {
		return r, errors.New("the request has expired, or the clocks of the gateways differ")
	}
	return r, nil
}

// serveRequest connects the leg from another gateway. It never calls a third gateway or a trunk.
func (s *peerSet) serveRequest(c *call, r peerRequest, progress func()) *dialFailure {
	b := s.g.board
	if err := s.g.calls.add(c, netip.Addr{}); err != nil {
		return failLocally(503, phonelink.LimitReached, err.Error())
	}
	if r.Replaces != nil {
		consultation := b.findDialog(*r.Replaces, r.Account, r.Trunk)
		if consultation == nil {
			return failLocally(404, phonelink.InvalidNumber, "Replaces matches no call")
		}
		taken := b.takeOver(consultation, r.From.User)
		failure := b.awaitAnswer(c, taken, progress)
		if failure == nil {
			consultation.end(endingTransferred)
		} else if failure.refusal == phonelink.NotAllowed {
			failure.refusal = phonelink.Declined // no other gateway can succeed
		}
		return failure
	}
	d := b.newDialing(c)
	d.from, d.party.account = r.From, r.Account
	d.start(func() (endpoint, *dialFailure) {
		to, _ := d.findCallee(r.Target)
		leg, failure := d.ringCallee(to)
		return endpoint{leg: leg}, failure
	})
	return b.awaitAnswer(c, d.search, progress)
}

func (s *peerSet) seal(label string, message []byte) string {
	return base64.RawURLEncoding.EncodeToString(s.table.Seal(label, message))
}

func (s *peerSet) open(label, text string) ([]byte, error) {
	sealed, err := base64.RawURLEncoding.DecodeString(text)
	if err != nil {
		return nil, err
	}
	return s.table.Open(label, sealed)
}

// wrapMedia returns the negotiator for a call's dialog.
func (s *peerSet) wrapMedia(c *call) ua.Negotiator {
	if !c.party.gateway {
		return c.media
	}
	return sealedMedia{media: c.media, peers: s, callID: c.describe().CallID}
}

// sealedMedia is a ua.Negotiator whose session descriptions only the other gateways can read or write.
type sealedMedia struct {
	ua.SingleSession
	media  ua.Negotiator
	peers  *peerSet
	callID string
}

func (m sealedMedia) Offer() ([]byte, error) {
	offer, err := m.media.Offer()
	return m.sealSDP("offer", offer), err
}

func (m sealedMedia) OfferAllCodecs() ([]byte, error) { return m.Offer() }

func (m sealedMedia) Answer(sealed []byte) ([]byte, error) {
	offer, err := m.openSDP("offer", sealed)
	if err != nil {
		return nil, err
	}
	answer, err := m.media.Answer(offer)
	return m.sealSDP("answer", answer), err
}

func (m sealedMedia) Accept(sealed []byte) error {
	answer, err := m.openSDP("answer", sealed)
	if err != nil {
		return err
	}
	return m.media.Accept(answer)
}

func (m sealedMedia) sealSDP(role string, sdp []byte) []byte {
	return []byte(sealedPrefix + m.peers.seal(role+" "+m.callID, sdp) + "\r\n")
}

func (m sealedMedia) openSDP(role string, sealed []byte) ([]byte, error) {
	return m.peers.open(role+" "+m.callID, strings.TrimSpace(strings.TrimPrefix(string(sealed), sealedPrefix)))
}
