package signaling

import (
	"github.com/sotto-edge/sotto/signaling/wire"
)

// checkPERC decides whether a session may enter a meeting, given the KMS resource that it named in
// join, if any (docs/reference/perc.md). All participants of a meeting use PERC with one resource,
// or none does. The caller holds the room's lock.
func (e *roomEncryption) checkPERC(resource string, role wire.Role) *wire.Error {
	state := e.group.State()
	switch running := e.percMeeting(); {
	case resource == running:
		return nil
	case resource == "":
		return refusePERCMeeting()
	case running != "":
		return refuse(wire.Conflict, "this PERC meeting uses another KMS resource", "ask the host for the resource's URI")
	case state.Policy == wire.EncryptionOff || e.group.CheckCause(wire.FallbackClient) != nil:
		return refuse(wire.Forbidden, "the room's encryption policy does not allow PERC", "use a room whose policy is preferred")
	case len(e.room.members) > 0 || len(state.Fallback) > 0:
		return refuse(wire.Conflict, "a meeting without PERC is running in this room", "create another meeting")
	case role != wire.RoleHost: // or anyone with the link could lock the others out
		return refuse(wire.Forbidden, "only a host can start a PERC meeting", "join after the host")
	}
	return nil
}

// percMeeting returns the KMS resource of the running PERC meeting, or "" if there is none.
func (e *roomEncryption) percMeeting() string {
	if len(e.room.members) == 0 {
		return ""
	}
	return e.percResource
}

func refusePERCMeeting() *wire.Error {
	return refuse(wire.Conflict, "this is a PERC meeting, whose media only native clients with its keys can decrypt",
		"join with the Go client and the meeting's KMS resource; WHIP, WHEP and recording are unavailable")
}
