package gateway

import (
	"encoding/json"
	"errors"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/system/run"
)

const (
	partyRetryDelay = 200 * time.Millisecond
	// partyTimeout bounds the wait for the name with which a leg between gateways joins a meeting.
	partyTimeout = 3 * time.Second
)

// partyReport describes the party that a leg leads to. For a leg between gateways, a transfer at the
// other gateway changes it.
type partyReport struct {
	Sequence  int64    `json:"sequence,omitempty"`
	ID        callerID `json:"id"`
	Name      string   `json:"name,omitempty"` // in a participant list
	Web       bool     `json:"web,omitempty"`
	InMeeting bool     `json:"inMeeting,omitempty"` // or at the code prompt
}

func (p *pairing) describeParty() partyReport {
	if report := p.reported.Load(); report != nil {
		return *report
	}
	party := &p.call.party
	return partyReport{ID: party.id, Name: party.name, Web: party.isWeb()}
}

// reportParties runs for a leg between gateways, and tells the other gateway whenever the party on this
// side changes.
func (p *pairing) reportParties() {
	c := p.call
	record := c.describe()
	own, other := "caller "+record.CallID, "callee "+record.CallID
	if record.Direction == store.Inbound {
		own, other = other, own
	}
	c.dialog.PeerInfo.Listen(func(sealed []byte) error { return p.applyReport(other, sealed) })
	if record.Direction == store.Inbound && !c.resumed {
		select {
		case <-c.dialog.Reached():
		case <-c.ctx.Done():
		}
	}
	for retry := (run.Backoff{Shortest: partyRetryDelay, Longest: 10 * time.Second}); c.ctx.Err() == nil; {
		report, partner := partyReport{InMeeting: !p.personal.Load()}, p.partner.Load()
		if partner != nil {
			report = partner.pair.describeParty()
		}
		if (partner != nil || report.InMeeting) && p.sendReport(own, report) != nil {
			retry.Wait(c.ctx, 0)
			continue
		}
		select {
		case <-p.changed:
		case <-c.ctx.Done():
		}
	}
}

func (p *pairing) sendReport(label string, report partyReport) error {
	c := p.call
	p.reportsSent++
	report.Sequence = int64(c.describe().Resumptions)<<32 | p.reportsSent // also increases across a failover
	message, _ := json.Marshal(report)                                    // cannot fail
	return c.dialog.PeerInfo.Send(c.ctx, []byte(c.g.board.peers.seal(label, message)))
}

func (p *pairing) applyReport(label string, sealed []byte) error {
	var report partyReport
	message, err := p.call.g.board.peers.open(label, string(sealed))
	if err != nil || json.Unmarshal(message, &report) != nil {
		return errors.New("the message is not from a gateway of this database")
	}
	if report.Sequence <= p.describeParty().Sequence {
		return nil
	}
	p.reported.Store(&report)
	p.call.markChanged()
	signal(p.hasReport)
	if partner := p.partner.Load(); partner != nil {
		signal(partner.pair.changed)
	}
	return nil
}

// leaveConversation prepares a leg for a meeting or the code prompt.
func (p *pairing) leaveConversation() {
	p.personal.Store(false)
	signal(p.changed)
	if p.call.party.gateway && p.describeParty().Sequence == 0 {
		select {
		case <-p.hasReport:
		case <-time.After(partyTimeout):
		case <-p.call.ctx.Done():
		}
	}
}
