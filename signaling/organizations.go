package signaling

import "context"

// Organizations tells which organization a room belongs to, and can refuse meetings on that basis.
// An organization is the domain of the account that created the room, or "" if none did.
type Organizations struct {
	// CheckStart decides whether a meeting may start on this server. It may be nil. The client sees an
	// error of type *wire.Error.
	CheckStart func(ctx context.Context, findOrganization func() (string, error)) error

	rooms       *Rooms
	findMeeting func(id string) *room
}

// Attach connects to a Service. Call it before either is used.
func (o *Organizations) Attach(s *Service) {
	o.rooms, o.findMeeting, s.transfers.organizations = s.cfg.Rooms, s.room, o
}

// FindForRoom returns the organization of a room, whose ID must be canonical. It needs the database
// unless GetForMeeting knows the answer.
func (o *Organizations) FindForRoom(ctx context.Context, room string) (string, error) {
	if organization, known := o.GetForMeeting(room); known {
		return organization, nil
	}
	origin, err := o.rooms.loadOrigin(ctx, room, nil)
	return origin.organization, err
}

// GetForMeeting returns the organization of a meeting that runs on this server. It does not block.
func (o *Organizations) GetForMeeting(room string) (organization string, known bool) {
	if r := o.findMeeting(room); r != nil {
		if stored := r.admission.guard.organization.Load(); stored != nil {
			return *stored, true
		}
	}
	return "", false
}

// admitMeeting calls CheckStart, and returns the room's organization if that has asked for it.
func (o *Organizations) admitMeeting(ctx context.Context, room string) (organization *string, err error) {
	if o == nil || o.CheckStart == nil {
		return nil, nil
	}
	err = o.CheckStart(ctx, func() (string, error) {
		found, err := o.FindForRoom(ctx, room)
		organization = &found
		return found, err
	})
	return organization, err
}
