package signaling

import "context"

// canOrganize reports false for the meeting of a space in which the account is not a member.
func (s *Schedule) canOrganize(ctx context.Context, account, room string) bool {
	o, err := ownerStore{s.svc}.load(ctx, room, nil)
	return err == nil && !o.excludes(account)
}

// isOrganizer reports whether an account organizes a meeting, and has not left the meeting's space.
func (s *Schedule) isOrganizer(ctx context.Context, account string, e scheduleEntry) bool {
	return e.account == account && s.canOrganize(ctx, account, e.room)
}

// omitFormerSpaces returns the meetings without those whose organizers have left their spaces.
func (s *Schedule) omitFormerSpaces(ctx context.Context, entries []scheduleEntry) (kept []scheduleEntry, err error) {
	for _, e := range entries {
		o, err := ownerStore{s.svc}.load(ctx, e.room, nil)
		if err != nil {
			return nil, err
		}
		if !o.excludes(e.account) {
			kept = append(kept, e)
		}
	}
	return kept, nil
}

// AssignSpace makes a space the owner of a room, permanently. The caller authorizes that.
func (l Calendar) AssignSpace(ctx context.Context, room, space string) error {
	s := l.Schedule.svc
	o, err := ownerStore{s}.read(ctx, room, nil)
	switch {
	case err != nil || o.space == space:
		return err
	case o.space != "":
		return ErrOtherSpace
	}
	defer s.RefreshOwners()
	return s.access.execute(ctx, claimForSpace, room, space)
}
