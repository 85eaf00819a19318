package e2ee

import (
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/format/e2eeformat"
)

// A KeyHolder holds a key with which the client sends, or may yet send.
type KeyHolder struct {
	e2eeformat.Credential
	Presence Presence
}

// keyHolders tracks the members of the epochs that are in use. Only MLS changes this set
// (docs/reference/e2ee-protocol.md#key-holders).
type keyHolders struct {
	epochs []heldEpoch // the oldest first
	listed []KeyHolder // the result of locate; nil if the epochs have changed since

	beforeOff []KeyHolder // as listed when encryption was last on
}

type heldEpoch struct {
	number  int64
	members []member
}

// enter must precede the use of any key of the epoch.
func (k *keyHolders) enter(number int64, members []member) {
	k.epochs, k.listed = append(k.epochs, heldEpoch{number, members}), nil
}

// invite notes the receivers of a Welcome. It comes with the chat key of the newest epoch, which
// they hold even if the node never accepts the commit.
func (k *keyHolders) invite(invited []member) {
	if len(k.epochs) == 0 {
		return
	}
	newest := &k.epochs[len(k.epochs)-1]
	for _, m := range invited {
		if !slices.ContainsFunc(newest.members, func(known member) bool { return known.Participant == m.Participant }) {
			newest.members, k.listed = append(slices.Clip(newest.members), m), nil
		}
	}
}

// dropBefore forgets the epochs that the client no longer sends with. Chat uses the newest one.
func (k *keyHolders) dropBefore(number int64) {
	for len(k.epochs) > 1 && k.epochs[0].number < number {
		k.epochs, k.listed = slices.Delete(k.epochs, 0, 1), nil
	}
}

// listShown returns the key holders to report. Under the policy off there are none, because no commit
// removes those who leave, unless one is added meanwhile: it gets the keys of the earlier chat.
func (k *keyHolders) listShown(isOff bool, roster *rosterWatch, now time.Time) []KeyHolder {
	holders := k.locate(roster, now)
	if !isOff {
		k.beforeOff = holders
		return holders
	}
	known := make(map[string]bool, len(k.beforeOff))
	for _, holder := range k.beforeOff {
		known[holder.Participant] = true
	}
	if !slices.ContainsFunc(holders, func(h KeyHolder) bool { return !known[h.Participant] }) {
		return nil
	}
	k.beforeOff = nil
	return holders
}

// areAllHere reports whether the roster listed every key holder at the last call of locate.
func (k *keyHolders) areAllHere() bool {
	return k.listed != nil && !slices.ContainsFunc(k.listed, func(h KeyHolder) bool { return h.Presence != Here })
}

// locate returns the key holders. It returns the same slice until they or their presences change.
func (k *keyHolders) locate(roster *rosterWatch, now time.Time) []KeyHolder {
	if k.listed != nil && !slices.ContainsFunc(k.listed, func(h KeyHolder) bool { return h.Presence != roster.locate(h.Credential, now) }) {
		return k.listed
	}
	k.listed = nil
	if len(k.epochs) == 0 {
		return nil
	}
	count := len(k.epochs[len(k.epochs)-1].members)
	positions := make(map[string]int, count)
	k.listed = slices.Grow(k.listed, count)
	for _, e := range k.epochs {
		for _, m := range e.members {
			holder := KeyHolder{m.Credential, roster.locate(m.Credential, now)}
			if i, known := positions[m.Participant]; known {
				k.listed[i] = holder
			} else {
				positions[m.Participant], k.listed = len(k.listed), append(k.listed, holder)
			}
		}
	}
	return k.listed
}
