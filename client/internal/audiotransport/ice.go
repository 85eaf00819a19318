package audiotransport

import (
	"bytes"
	"crypto/rand"
	"net/netip"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
)

const (
	// Checks start at firstCheckInterval. It doubles up to maxCheckInterval until a pair is nominated.
	firstCheckInterval = 50 * time.Millisecond
	maxCheckInterval   = time.Second
	// consentInterval is short enough for one check to be lost before the path counts as disconnected.
	consentInterval = 2 * time.Second
	disconnectAfter = 5 * time.Second
	consentExpiry   = 30 * time.Second // RFC 7675 §5.1
	// allCandidatesInterval keeps the pairs with standby nodes open, also through a NAT.
	allCandidatesInterval = 10 * time.Second

	peerReflexivePriority = 110<<24 | 65535<<8 | 255 // RFC 8445 §7.1.1
)

// generation is one set of ICE credentials of both sides (RFC 8445 §9).
type generation struct {
	ufrag, password, remoteUfrag string
	key, remoteKey               *stun.Key
	nominated                    bool
	nomination                   uint32 // the highest value so far (draft-thatcher-ice-renomination)
}

// check is a Binding request that awaits its response.
type check struct {
	id stun.TxID
	to netip.AddrPort
}

// agent is a controlled ICE agent with one socket. It follows the server's nominations, which is
// also how it moves to a standby node. During a restart it keeps its selected pair.
type agent struct {
	send func(datagram []byte, to netip.AddrPort)

	current, previous *generation
	candidates        []netip.AddrPort
	selected          netip.AddrPort
	pending           []check // the latest ones

	interval         time.Duration
	nextAt, allAt    time.Time // when the next check, and the next one of all candidates, is due
	consentAt, heard time.Time // the last response, and the last authentic packet, on the selected pair
}

// applyOffer restarts ICE if the offer has new credentials, and otherwise checks its candidates at once.
func (a *agent) applyOffer(o *offer, now time.Time) {
	a.candidates = o.candidates
	switch {
	case a.current == nil:
		a.consentAt = now
	case a.current.remoteUfrag == o.ufrag:
		a.nextAt, a.allAt = now, now
		return
	case a.current.nominated:
		a.previous = a.current
	}
	password := rand.Text()
	a.current = &generation{
		ufrag: rand.Text()[:8], password: password, remoteUfrag: o.ufrag, key: stun.NewKey(password), remoteKey: stun.NewKey(o.password),
	}
	a.interval, a.nextAt = firstCheckInterval, now
}

// sendChecks sends the checks that are due.
func (a *agent) sendChecks(now time.Time) {
	if now.Before(a.nextAt) {
		return
	}
	if a.current.nominated {
		a.nextAt = now.Add(consentInterval)
	} else {
		a.nextAt, a.interval = now.Add(a.interval), min(2*a.interval, maxCheckInterval)
	}
	if a.selected.IsValid() {
		a.sendCheck(a.selected)
	}
	if a.current.nominated && now.Before(a.allAt) && now.Sub(a.heard) <= disconnectAfter {
		return
	}
	a.allAt = now.Add(allCandidatesInterval)
	for _, to := range a.candidates {
		if to != a.selected {
			a.sendCheck(to)
		}
	}
}

func (a *agent) sendCheck(to netip.AddrPort) {
	const maxPending = 4
	c := check{to: to}
	_, _ = rand.Read(c.id[:]) // never fails
	if to == a.selected {
		a.pending = append(slices.Delete(a.pending, 0, max(0, len(a.pending)+1-maxPending)), c)
	}
	b := stun.Append(make([]byte, 0, 160), stun.BindingRequest, c.id)
	b.Username(a.current.remoteUfrag + ":" + a.current.ufrag)
	b.Priority(peerReflexivePriority)
	b.ICEControlled(0)
	a.send(b.End(a.current.remoteKey, true), to)
}

func (a *agent) handleMessage(datagram []byte, from netip.AddrPort, now time.Time) {
	var m stun.Message
	switch {
	case m.Parse(datagram) != nil:
	case m.Type == stun.BindingRequest:
		a.handleRequest(&m, from, now)
	case m.Type == stun.BindingSuccess && from == a.selected:
		if i := slices.Index(a.pending, check{m.Tx, from}); i >= 0 && m.CheckIntegrity(a.current.remoteKey) {
			a.pending, a.consentAt, a.heard = slices.Delete(a.pending, i, i+1), now, now
		}
	}
}

func (a *agent) handleRequest(m *stun.Message, from netip.AddrPort, now time.Time) {
	username, _ := m.Username()
	ufrag, _, _ := bytes.Cut(username, []byte{':'})
	g := a.current
	if string(ufrag) != g.ufrag {
		g = a.previous
	}
	if g == nil || string(ufrag) != g.ufrag || !m.CheckIntegrity(g.key) {
		return
	}
	b := stun.Append(make([]byte, 0, 80), stun.BindingSuccess, m.Tx)
	b.XORMappedAddress(from)
	a.send(b.End(g.key, true), from)

	if value, _ := m.Nomination(); m.UseCandidate() && (!g.nominated || value > g.nomination) {
		g.nominated, g.nomination = true, value
		a.selected, a.consentAt, a.heard = from, now, now
		if g == a.current {
			a.previous = nil
		}
	}
}
