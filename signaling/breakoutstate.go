package signaling

import (
	"slices"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// What clients learn about the breakouts. The room's lock is held in all these functions.

// describeTo returns the breakouts with their members for a host, and with its assignment for anyone else.
func (b *roomBreakouts) describeTo(sess *Session) wire.BreakoutState {
	if sess.principal.Role == wire.RoleHost {
		return b.describeToHosts()
	}
	state := b.set.Describe()
	state.Assigned = b.set.Assignment(sess.principal.Person())
	return state
}

func (b *roomBreakouts) describeToHosts() wire.BreakoutState {
	state := b.set.Describe()
	if !b.set.Active() {
		return state
	}
	members := map[string][]wire.BreakoutMember{}
	for _, m := range b.room.seated {
		if isBreakoutMember(m) {
			members[m.breakoutID] = append(members[m.breakoutID], describeMember(m))
		}
	}
	state.Main = members[mainRoom]
	for i := range state.Rooms {
		state.Rooms[i].Members = members[state.Rooms[i].ID]
	}
	return state
}

func isBreakoutMember(sess *Session) bool {
	return !isAudience(sess.broadcast, sess.principal) && !sess.principal.isCaptionsConnector()
}

func describeMember(sess *Session) wire.BreakoutMember {
	return wire.BreakoutMember{
		Participant: string(sess.participant), Name: sess.name, Hand: sess.room.reactions.board.Signals(string(sess.participant)).HandRaisedAt,
		Unmuted: slices.ContainsFunc(sess.media.tracks, func(t *wire.Track) bool { return t.Kind == wire.KindAudio && !t.Muted }),
	}
}

// notifyAll sends the state of the breakouts to all participants.
func (b *roomBreakouts) notifyAll() {
	b.notifyHosts()
	bodies := map[string]wire.Body{} // by assignment
	for _, m := range b.room.seated {
		if m.principal.Role == wire.RoleHost {
			continue
		}
		assigned := b.set.Assignment(m.principal.Person())
		body, ok := bodies[assigned]
		if !ok {
			body, ok = b.room.encode(&wire.Breakouts{Breakouts: b.describeTo(m)})
		}
		if ok {
			bodies[assigned] = body
			m.enqueueEvent(body, true)
		}
	}
}

// notifyHosts sends the state of the breakouts, with members, to the hosts.
func (b *roomBreakouts) notifyHosts() {
	if len(b.room.hosts()) > 0 {
		b.room.sendToHosts(&wire.Breakouts{Breakouts: b.describeToHosts()})
	}
}

// reportMember tells the hosts in all rooms that a participant has joined, changed or, with an event, left.
// The whole state would make a request such as muting everyone quadratic in size.
func (b *roomBreakouts) reportMember(sess *Session, left *wire.Left) {
	if b.set.Active() && sess.seated && isBreakoutMember(sess) {
		removed := left != nil && left.Reason == wire.LeftRemoved && !left.SentBack && !left.Resuming
		b.room.sendToHosts(&wire.BreakoutMemberChanged{Room: sess.breakoutID, Member: describeMember(sess), Left: left != nil, Removed: removed})
	}
}
