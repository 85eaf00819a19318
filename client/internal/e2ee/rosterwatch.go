package e2ee

import (
	"time"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// rosterGrace is for how long in total the roster may fail to account for a key holder.
const rosterGrace = 15 * time.Second

// Presence says where the node places a key holder.
type Presence string

// The presences, as package client documents them.
const (
	Here      Presence = "here"
	Elsewhere Presence = "elsewhere"
	Leaving   Presence = "leaving"
	Unlisted  Presence = "unlisted"
)

// A rosterWatch compares the key holders with the node's roster. Its zero value is ready for update.
type rosterWatch struct {
	present           map[string]bool
	accounts          map[string]*rosterAccount // of every participant seen so far
	services          map[string]bool           // ever listed as a connector or a broadcast
	breakoutsOpen     bool
	breakoutsSeenAt   time.Time
	sendsNoCiphertext bool
	chargedAt         time.Time
}

type rosterAccount struct {
	departed  bool // from the meeting, not to a breakout room
	graceUsed time.Duration
}

// update returns the IDs of the entries other than broadcasts.
func (w *rosterWatch) update(roster []wire.Participant, breakoutsOpen bool, now time.Time) []string {
	w.chargeGrace(now)
	ids := make([]string, 0, len(roster))
	clear(w.present)
	w.breakoutsOpen = breakoutsOpen
	for _, p := range roster {
		if p.Broadcast || p.Connector != "" {
			w.services[p.ID] = true
		}
		if p.Broadcast {
			continue
		}
		if w.accounts[p.ID] == nil {
			w.accounts[p.ID] = &rosterAccount{}
		}
		ids, w.present[p.ID], w.accounts[p.ID].departed = append(ids, p.ID), true, false
	}
	return ids
}

// noteEvent takes a roster event before update does.
func (w *rosterWatch) noteEvent(event wire.Event, now time.Time) {
	w.chargeGrace(now)
	switch e := event.(type) {
	case *wire.Left:
		if account := w.accounts[e.Participant]; account != nil && e.Reason != wire.LeftMoved {
			account.departed = true
		}
	case *wire.Moved: // it precedes the list of the breakout rooms
		w.breakoutsSeenAt = now
	}
}

// noteSendMode stops the clock of the grace while the client sends no ciphertext: under the policy
// off, no commit removes those who leave, and a client that waits for a Welcome sees no commit.
func (w *rosterWatch) noteSendMode(sendsNoCiphertext bool, now time.Time) {
	w.chargeGrace(now)
	w.sendsNoCiphertext = sendsNoCiphertext
}

// locate says where the node places a member or an applicant. Applications do not show the entry of
// a service as a person, so it never accounts for an ordinary member.
func (w *rosterWatch) locate(c e2eeformat.Credential, now time.Time) Presence {
	switch {
	case !needsRosterEntry(c):
		return Here
	case c.Connector == "" && w.services[c.Participant]:
		return Unlisted
	case w.present[c.Participant]:
		return Here
	}
	w.chargeGrace(now)
	account := w.accounts[c.Participant]
	if account == nil { // only a breakout room explains a participant that was never listed
		account = &rosterAccount{}
		if now.Sub(w.breakoutsSeenAt) > rosterGrace {
			account.graceUsed = 2 * rosterGrace
		}
		w.accounts[c.Participant] = account
	}
	switch {
	case account.graceUsed > rosterGrace:
		return Unlisted
	case account.departed:
		return Leaving
	}
	return Elsewhere
}

// needsRosterEntry is false for a viewer link, which is a leaf without a session.
func needsRosterEntry(c e2eeformat.Credential) bool { return c.Connector != "viewers" }

// chargeGrace accounts for the time since its last call. Open breakout rooms only stop the clock.
// The grace returns as slowly as it is used, and only in the roster.
func (w *rosterWatch) chargeGrace(now time.Time) {
	if w.accounts == nil {
		w.accounts, w.services, w.present = map[string]*rosterAccount{}, map[string]bool{}, map[string]bool{}
	}
	if w.breakoutsOpen {
		w.breakoutsSeenAt = now
	}
	elapsed := now.Sub(w.chargedAt)
	if elapsed <= 0 {
		return
	}
	w.chargedAt = now
	for id, account := range w.accounts {
		if w.present[id] {
			account.graceUsed = max(0, min(account.graceUsed, rosterGrace)-elapsed)
		} else if !w.sendsNoCiphertext && (account.departed || !w.breakoutsOpen) {
			account.graceUsed += elapsed
		}
	}
}
