package gossip

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// memberlist's own ping gives up after Config.MaxRTT, so it would count jitter as loss.
const (
	echoCount    = 100
	echoInterval = 25 * time.Millisecond
	echoTimeout  = time.Second
)

// echo is a probe or its answer, in an encrypted gossip datagram.
type echo struct {
	Series     uint64         `json:"s"`
	Index      int            `json:"i"`
	ReplyTo    netip.AddrPort `json:"r,omitzero"` // zero in an answer
	IsStalling bool           `json:"d,omitzero"`
}

// Echoes is the result of [Members.MeasureLoss].
type Echoes struct {
	Answered []bool // for each probe, in the order of sending
	// IsPeerStalling reports whether the peer's Config.IsStalling was true for any answer.
	IsPeerStalling bool
}

// measurements holds the series of probes that wait for answers.
type measurements struct {
	mu     sync.Mutex
	series map[uint64]*Echoes
}

// MeasureLoss sends a hundred probes to a member, whatever its state, and returns after 3.5 seconds.
func (m *Members) MeasureLoss(ctx context.Context, to node.Info) Echoes {
	series, result := rand.Uint64(), &Echoes{Answered: make([]bool, echoCount)}
	m.echoes.mu.Lock()
	m.echoes.series[series] = result
	m.echoes.mu.Unlock()
	for i := 0; i < echoCount && run.Sleep(ctx, echoInterval); i++ {
		m.sendEcho(to.Link, echo{Series: series, Index: i, ReplyTo: m.cfg.Self.Link})
	}
	run.Sleep(ctx, echoTimeout)
	m.echoes.mu.Lock()
	defer m.echoes.mu.Unlock()
	delete(m.echoes.series, series)
	return *result
}

func (m *Members) sendEcho(to netip.AddrPort, e echo) {
	if a := m.agent.Load(); a != nil {
		text, _ := json.Marshal(e)                                            // cannot fail for this type
		_ = a.list.SendToAddress(memberlist.Address{Addr: to.String()}, text) // it then counts as lost
	}
}

// NotifyMsg implements memberlist.Delegate.
func (d delegate) NotifyMsg(text []byte) {
	var e echo
	if json.Unmarshal(text, &e) != nil || e.Index < 0 || e.Index >= echoCount {
		d.m.dropMalformed("malformed echo")
		return
	}
	if e.ReplyTo.IsValid() {
		d.m.sendEcho(e.ReplyTo, echo{Series: e.Series, Index: e.Index, IsStalling: d.m.cfg.IsStalling == nil || d.m.cfg.IsStalling()})
		return
	}
	d.m.echoes.mu.Lock()
	defer d.m.echoes.mu.Unlock()
	if result := d.m.echoes.series[e.Series]; result != nil {
		result.Answered[e.Index], result.IsPeerStalling = true, result.IsPeerStalling || e.IsStalling
	}
}
