package signaling

import (
	"strings"

	"github.com/sotto-edge/sotto/internal/format/causes"
	"github.com/sotto-edge/sotto/signaling/internal/group"
	"github.com/sotto-edge/sotto/signaling/internal/lobby"
	"github.com/sotto-edge/sotto/signaling/streamtoken"
	"github.com/sotto-edge/sotto/signaling/wire"
)

func (p Principal) isStreamOut() bool {
	return p.telephone.is && strings.HasPrefix(p.ID, streamtoken.StreamOutPrefix)
}

func (p Principal) isIngest() bool {
	return p.telephone.is && strings.HasPrefix(p.ID, streamtoken.IngestPrefix)
}

func (p Principal) isStreaming() bool { return p.isStreamOut() || p.isIngest() }

// replacesJob reports whether both stand for the same job of a connector. A room has one for captions.
func (p Principal) replacesJob(old Principal) bool {
	return p.isStreaming() && old.telephone.is && old.ID == p.ID || p.isCaptionsConnector() && old.isCaptionsConnector()
}

// selectFallback returns the fallback that a gateway's session causes without a sponsor.
func (p Principal) selectFallback() wire.FallbackKind {
	switch {
	case p.isCaptionsConnector():
		return ""
	case p.isStreamOut():
		return wire.FallbackWHEP
	case p.isIngest():
		return wire.FallbackWHIP
	}
	return wire.FallbackTelephone
}

// checkStreaming returns the reason why a job of the streaming connector may not join, or nil. The
// room's lock is held.
func (p Principal) checkStreaming(r *room) *wire.Error {
	g, sponsored := r.encryption.group, p.telephone.sponsor != ""
	switch {
	case p.isCaptionsConnector():
		return r.broadcast.captioner.checkPresence(p.telephone.sponsor)
	case group.RefusesConnectors(g) || r.encryption.percMeeting() != "":
		return refuse(wire.Forbidden, "the end-to-end encryption of this meeting admits no connector", "").WithCause(causes.E2EEZeroTrust)
	case sponsored:
	case p.isStreamOut() && r.broadcast.isBlocked():
		return refuse(wire.RoomClosed, "a host has ended the broadcast", "")
	case p.isIngest() && g.Policy().Level != wire.EncryptionOff && (!p.admitted || g.CheckCause(wire.FallbackWHIP) != nil):
		return refuse(wire.InLobby, "a host must admit an encoder to an end-to-end encrypted meeting", "send knock and wait")
	}
	return nil
}

// describeStreaming completes the roster entry of a job.
func describeStreaming(entry *wire.Participant, p Principal) {
	if entry.Telephone = false; p.telephone.sponsor != "" {
		entry.Connector = wire.ConnectorStreaming
	}
	if p.isStreamOut() {
		entry.Destination, entry.Broadcast = entry.Name, p.telephone.sponsor == ""
	}
}

// markIngest makes a knock that of an encoder.
func markIngest(k *wire.Knocker) {
	k.Knock, k.Telephone, k.Connector = lobby.IngestPrefix+k.Knock, false, wire.ConnectorStreaming
}

// isAudience reports whether a roster entry stands for viewers or a stream out, and not for a
// participant.
func isAudience(broadcast *audience, p Principal) bool { return broadcast != nil || p.isStreamOut() }

// admitsConnectors takes the room's lock.
func (e *roomEncryption) admitsConnectors() bool {
	e.room.mu.Lock()
	defer e.room.mu.Unlock()
	return !group.RefusesConnectors(e.group) && e.percMeeting() == ""
}
