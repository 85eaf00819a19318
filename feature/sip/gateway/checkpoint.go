package gateway

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/phonelink"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/feature/sip/rtpleg"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/feature/sip/ua"
)

const (
	// resumeWindow is the longest time without a gateway after which a call is resumed.
	resumeWindow = time.Minute
	// reinviteTimeout bounds the re-INVITE that resumes a call.
	reinviteTimeout = 10 * time.Second

	reasonGatewayLost = "gateway lost"
)

// checkpoint is the stored state of an answered call. Other releases read it during an upgrade, so
// fields can only be added.
type checkpoint struct {
	Database    string         `json:"database"` // store.Store.ID
	SavedAt     time.Time      `json:"savedAt"`
	Record      store.CDR      `json:"record"`
	Dialog      ua.DialogState `json:"dialog"`
	Media       rtpleg.State   `json:"media"`
	MaxDuration time.Duration  `json:"maxDuration"`
	Ending      bool           `json:"ending,omitempty"`

	Name        string `json:"name"`
	Language    string `json:"language"`
	GuessGroup  string `json:"guessGroup,omitempty"`
	GuessCaller string `json:"guessCaller,omitempty"`
	SendsTones  bool   `json:"sendsTones,omitempty"`

	Membership membership `json:"membership,omitzero"` // zero at the code prompt, and until a callee confirms
	// Pair comes with Ending, so that a release that knows no such calls hangs up. Pair.Ending replaces it.
	Pair *pairState `json:"pair,omitempty"`
}

// membership is what a caller needs to return to its meeting.
type membership struct {
	Ticket phonelink.Ticket `json:"ticket"`
	Pass   string           `json:"pass,omitempty"` // the rejoin token; empty until the caller has joined
	Muted  bool             `json:"muted,omitempty"`
	Key    []byte           `json:"key,omitempty"` // see phonelink.Link.JoinWithKey

	Web webState `json:"web,omitzero"`

	CameraOff bool `json:"cameraOff,omitempty"`
	WrongPINs int  `json:"wrongPins,omitempty"`
}

// markChanged schedules a checkpoint.
func (c *call) markChanged() {
	c.changed.Store(true)
	c.g.failover.wake()
}

func (c *call) updateMembership(update func(*membership)) {
	c.mu.Lock()
	update(&c.membership)
	c.mu.Unlock()
	c.markChanged()
}

// isAnswered reports whether the call has been answered, and therefore has a checkpoint.
func (c *call) isAnswered() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.dialog != nil || c.membership.Web.Call != "" && !c.record.AnsweredAt.IsZero()
}

// encodeCheckpoint returns the checkpoint of an answered call.
func (c *call) encodeCheckpoint() (store.Checkpoint, error) {
	live, pair := c.describe(), c.pair.encode()
	c.mu.Lock()
	dialog, media, member := c.dialog, c.media, c.membership
	c.mu.Unlock()
	var dialogState ua.DialogState
	var mediaState rtpleg.State
	if dialog != nil { // not a web client
		dialogState, mediaState = dialog.State(), media.State()
	}
	body, err := json.Marshal(checkpoint{
		Database: c.g.cfg.Store.ID(), SavedAt: time.Now(), Record: live.CDR, Dialog: dialogState, Media: mediaState,
		MaxDuration: c.maxDuration, Ending: live.State == stateEnding || pair != nil, Pair: pair,
		Membership: member, SendsTones: c.line.sendsTones.Load(),
		Name: c.pair.describeParty().Name, Language: c.party.language, GuessGroup: c.party.guesser.group, GuessCaller: c.party.guesser.caller,
	})
	return store.Checkpoint{ID: c.id, Body: body, Emergency: c.isEmergency()}, err
}

// adoption is a claimed call that has yet to be resumed.
type adoption struct {
	call    *call
	saved   checkpoint
	aliveAt time.Time
}

// adoptCalls starts to resume calls whose owner last renewed its lease at aliveAt.
func (f *failover) adoptCalls(claimed []store.Checkpoint, aliveAt time.Time) {
	var adopted []adoption
	for _, stored := range claimed {
		if a, ok := f.g.adoptCall(stored, aliveAt); ok {
			adopted = append(adopted, a)
		}
		f.wake()
	}
	f.g.board.relink(adopted)
	for _, a := range adopted {
		go a.call.resume(a.saved, a.aliveAt) // the call table waits for it
	}
}

func (g *Gateway) adoptCall(claimed store.Checkpoint, aliveAt time.Time) (adoption, bool) {
	var saved checkpoint
	if err := json.Unmarshal(claimed.Body, &saved); err != nil {
		g.counters.lost.Add(1)
		g.log.Error("sip: call not resumed", "call", claimed.ID, "error", "its checkpoint is damaged")
		g.cfg.Guard.Record(store.CDR{
			ID: claimed.ID, Direction: store.Inbound, StartedAt: aliveAt, EndedAt: aliveAt, EndedBy: byGateway, Reason: "damaged checkpoint",
		})
		return adoption{}, false
	}
	if latest := saved.SavedAt.Add(refreshInterval + syncTimeout); latest.Before(aliveAt) {
		aliveAt = latest // the owner was alive, but had stopped carrying this call
	}
	c := g.newCallFromRecord(saved.Record)
	c.state, c.maxDuration, c.membership, c.earlierMedia = stateResuming, saved.MaxDuration, saved.Membership, saved.Record.Media
	c.line.sendsTones.Store(saved.SendsTones)
	if claimed.Emergency { // the CDR of a PSAP callback does not say so
		c.emergency.Store(true)
	}
	c.party = party{
		name: saved.Name, language: saved.Language, account: saved.Record.Account, guesser: guesser{saved.GuessGroup, saved.GuessCaller},
	}
	trunks := g.cfg.Store.Snapshot().Trunks // a disabled trunk keeps its calls
	if i := slices.IndexFunc(trunks, func(t store.Trunk) bool { return t.Name == saved.Record.Trunk }); i >= 0 {
		c.party.trunk = &trunks[i]
	}
	if saved.Pair != nil {
		c.pair.restore(*saved.Pair)
	}
	c.party.followAccount(c)
	g.calls.adopt(c, saved.Record.Trunk)
	return adoption{c, saved, aliveAt}, true
}

// resume continues a call by re-INVITE. If that fails, its CDR ends at aliveAt.
func (c *call) resume(saved checkpoint, aliveAt time.Time) {
	if saved.Membership.Web.Call != "" {
		c.g.resumeLeg(c, saved, aliveAt)
		return
	}
	dialog, err := c.resumeDialog(saved, aliveAt)
	if err != nil {
		c.g.counters.lost.Add(1)
		c.log.Warn("sip: call not resumed", "error", err)
		c.updateRecord(func(r *store.CDR) {
			if r.EndedAt.IsZero() {
				r.EndedAt = slices.MaxFunc([]time.Time{aliveAt, r.AnsweredAt}, time.Time.Compare)
			}
		})
		c.finish(&ending{by: byGateway, reason: reasonGatewayLost, cause: causeTemporaryFailure})
		return
	}
	c.g.counters.resumed.Add(1)
	c.log.Info("sip: call resumed", "from", saved.Record.Gateway, "peer", dialog.Peer().Addr.String())
	c.updateRecord(func(r *store.CDR) { r.Gateway, r.Resumptions = c.g.cfg.Name, r.Resumptions+1 })
	if saved.Record.Direction == store.Outbound {
		c.g.cfg.Guard.AdoptPermit(saved.Record.FindAttemptID(), saved.Record.AnsweredAt.Add(c.maxDuration))
	}
	c.resumed = true
	c.serve(dialog, func() *ending {
		switch {
		case c.pair.personal.Load():
			if c.party.gateway {
				c.g.board.removeHairpin(c)
			}
			return c.pair.converse()
		case saved.Membership.Ticket.Token != "":
		case saved.Record.Direction == store.Outbound && saved.Record.LinkedID == "": // the host has been told that the call failed
			return &ending{by: byGateway, reason: reasonUnconfirmed, cause: causeTemporaryFailure, say: prompt.Unavailable}
		default:
			return c.askForMeeting()
		}
		return attendMeeting(c, saved.Membership.Ticket)
	})
}

// resumeDialog sends the re-INVITE, or a BYE if the call cannot continue.
func (c *call) resumeDialog(saved checkpoint, aliveAt time.Time) (dialog *ua.Call, err error) {
	auth := c.party.findCredentials(saved.Record.Direction)
	c.g.trace.Label(saved.Dialog.CallID, c.id)
	switch {
	case saved.Database != c.g.cfg.Store.ID():
		// The original may still carry the call, so the peer gets no request.
		return nil, errors.New("the checkpoint is from a copy of the database")
	case saved.Ending:
		err = errors.New("the call was ending")
	case time.Since(aliveAt) > resumeWindow:
		err = errors.New("the call has had no gateway for more than a minute")
	case c.party.trunk == nil && saved.Record.Trunk != "":
		err = errors.New("the trunk has been deleted")
	default:
		ctx, cancel := context.WithTimeout(c.ctx, reinviteTimeout)
		defer cancel()
		dialog, err = c.g.agent.Resume(ctx, saved.Dialog, auth, func(peer ua.Peer) (ua.Negotiator, error) {
			if err := c.openMediaSession(peer, false, &saved.Media); err != nil {
				return nil, err
			}
			return c.g.board.peers.wrapMedia(c), nil
		})
	}
	if err != nil {
		ctx, cancel := context.WithTimeout(context.Background(), hangupTimeout)
		defer cancel()
		c.g.agent.Terminate(ctx, saved.Dialog, auth, causeTemporaryFailure, reasonGatewayLost)
	}
	return dialog, err
}
