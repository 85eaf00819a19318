package sfu

import (
	"context"
	"fmt"
	"slices"

	"github.com/sotto-edge/sotto/sfu/data"
)

// DataBytes is the largest message that data channels take, unless Config.Data says otherwise.
const DataBytes = data.MessageBytes

// OpenData adds data channels to an endpoint that joined without them: the next offer ends with their
// m-section. A repeated call does nothing. It returns ErrNotFound if the node has data channels
// disabled, and ErrConflict if the client makes the offers or a handover lacked its DTLS association.
func (e *Endpoint) OpenData(ctx context.Context) error {
	return e.do(ctx, func(e *endpoint) error {
		switch {
		case e.conf.node.cfg.NoData:
			return fmt.Errorf("%w: data channels are disabled", ErrNotFound)
		case e.data != nil:
			return nil
		case e.negotiation.clientOffers:
			return fmt.Errorf("%w: data channels cannot be added when the client makes the offer", ErrConflict)
		case e.transport.shared != nil:
			return fmt.Errorf("%w: a shared transport has no data channels", ErrConflict)
		case e.transport.lacksDTLS:
			return fmt.Errorf("%w: the client's DTLS association was with another node", ErrConflict)
		case e.negotiation.isFull():
			return ErrTooMany
		}
		if err := e.openData(); err != nil {
			return err
		}
		e.sendOffer()
		return nil
	})
}

// MuteData lets nothing of what the endpoint sends on data channels through, or everything again.
func (e *Endpoint) MuteData(ctx context.Context, muted bool) error {
	return e.do(ctx, func(e *endpoint) error {
		if e.data == nil {
			return fmt.Errorf("%w: the participant has no data channels", ErrNotFound)
		}
		e.data.SetMuted(muted)
		return nil
	})
}

// openData makes a section for data channels. What comes before the client has answered waits for nothing but its handshake.
func (e *endpoint) openData() error {
	conn, err := e.shard.dtls.Data(e.transport.id)
	if err != nil {
		return fmt.Errorf("sfu: %w", err)
	}
	e.data = e.conf.data.Join(string(e.id), conn)
	e.data.SetOfferRequester(e.requestOffer)
	if e.group != nil { // else it is joining, and in the one without a name
		e.data.SetCircle(e.group.name)
	}
	e.negotiation.addSection(&section{})
	return nil
}

// requestOffer sends an offer although nothing has changed. Any goroutine may call it.
func (e *endpoint) requestOffer() {
	_ = (&Endpoint{e}).do(context.Background(), func(e *endpoint) error { // it fails if the data channels have ended
		e.negotiation.needed = true
		e.sendOffer()
		return nil
	})
}

// closeData ends the data channels, which the client hears of by the end of its transport, or not at all.
func (e *endpoint) closeData() {
	if e.data != nil {
		e.data.Close()
		e.data = nil
	}
}

// resumeData continues the data channels of an endpoint whose session has been activated. It runs on
// the shard's thread. If the state is unusable, announceDataMove reports them as lost.
func (r *restoring) resumeData(e *endpoint) {
	if len(r.state.DTLS) == 0 || e.transport.session.Sender() == nil || e.conf.node.cfg.NoData {
		return
	}
	conn, interrupt, err := e.shard.dtls.Import(e.transport.id, r.state.DTLS)
	if err != nil {
		return
	}
	r.standby.AdoptAssociation()
	if len(r.state.Data) == 0 {
		e.transport.lacksDTLS = slices.ContainsFunc(e.negotiation.sections, (*section).isData) // those channels are lost
		_ = conn.Close()                                                                       // the association stays, for OpenData
		return
	}
	if e.data, err = e.conf.data.Resume(string(e.id), r.state.Circle, conn, interrupt, r.state.Data); err != nil {
		_ = conn.Close()
		return
	}
	e.data.SetOfferRequester(e.requestOffer)
}

// announceDataMove tells a participant that its data channels are being restarted, or else that they
// are gone. In that case the next offer rejects their m-section.
func (e *endpoint) announceDataMove() {
	if e.data != nil {
		e.conf.node.dataClosed(e.conf.id, data.Closed{Member: string(e.id), Reason: data.Moved, Restarted: true})
		return
	}
	if e.negotiation.rejectData() {
		e.conf.node.dataClosed(e.conf.id, data.Closed{Member: string(e.id), Reason: data.Moved})
	}
}
