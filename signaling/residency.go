package signaling

import "context"

// A StartCheck decides whether a meeting may start on this server. findOrganization is
// [RoomOrganization] for its room. The client sees an error of type *wire.Error.
type StartCheck func(ctx context.Context, findOrganization func() (string, error)) error

// SetStartCheck makes new meetings subject to a check. Call it before the Service is used.
func SetStartCheck(s *Service, check StartCheck) { s.transfers.startCheck = check }

// checkStart returns the room's organization if the check has asked for it.
func (t *transfers) checkStart(ctx context.Context, rooms *Rooms, room string) (organization *string, err error) {
	if t.startCheck == nil {
		return nil, nil
	}
	err = t.startCheck(ctx, func() (string, error) {
		origin, err := rooms.loadOrigin(ctx, room)
		organization = &origin.organization
		return origin.organization, err
	})
	return organization, err
}

// RoomOrganization returns the domain of the account that created a room, or "" if none did. It
// needs the database unless [MeetingOrganization] knows the answer. The room ID must be canonical.
func RoomOrganization(ctx context.Context, s *Service, room string) (string, error) {
	if organization, known := MeetingOrganization(s, room); known {
		return organization, nil
	}
	origin, err := s.cfg.findRooms().loadOrigin(ctx, room)
	return origin.organization, err
}

// MeetingOrganization is [RoomOrganization] for a meeting that runs on this server. It does not block.
func MeetingOrganization(s *Service, room string) (organization string, known bool) {
	if r := s.room(room); r != nil {
		if stored := r.admission.guard.organization.Load(); stored != nil {
			return *stored, true
		}
	}
	return "", false
}
