package signaling

import (
	"context"
	"regexp"
)

var canonicalRoomID = regexp.MustCompile(`^([a-z2-7]{5}-){4}[a-z2-7]{6}$`)

// parseStored returns the ID under which a room would be stored. It also accepts the IDs of a replaced
// seed, whose owners can still give those rooms new links or close them. The result is not
// authenticated: use it only to find a stored owner or invitee, and never for admission.
func (r *Rooms) parseStored(room string) (string, bool) {
	if canonicalRoomID.MatchString(room) {
		return room, true
	}
	return r.ids.Parse(room)
}

// checkOpen refuses a closed room, given an ID from parseStored.
func (r *Rooms) checkOpen(ctx context.Context, room string) error {
	closed, reason, err := r.readClosure(ctx, room, nil)
	if closed {
		return refuseClosed(reason)
	}
	return err
}
