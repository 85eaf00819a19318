package signaling

import "context"

// CreationLog knows who created the rooms that have no stored owner.
type CreationLog interface {
	IsCreator(ctx context.Context, account, room string) bool
	// ListCreated returns the newest rooms first, and those of all creators for the empty account.
	ListCreated(ctx context.Context, account string) ([]string, error)
}

// isOwner reports whether the caller hosts the room without a host token. isHost means that
// the caller has presented a valid one.
func (t roomTokens) isOwner(ctx context.Context, caller Caller, isHost bool) bool {
	cfg := &t.svc.cfg
	account := caller.GetOwnerID()
	if account == "" {
		return false
	}
	if personal, err := cfg.Rooms.Personal(ctx, account); err == nil && personal == t.room {
		return cfg.Policy.Open(ctx, caller, false) == nil
	}
	owner, err := ownerStore{t.svc}.load(ctx, t.room, nil)
	return err == nil && (owner.isHost(account) || owner.account == "" && owner.space == "" && t.recoverOwner(ctx, account, isHost))
}

// recoverOwner stores an account as the owner if it created the room, and reports whether it did.
// A reset of the links, which is also part of a transfer, may have taken the room from its creator,
// who then needs a current host token.
func (t roomTokens) recoverOwner(ctx context.Context, account string, isHost bool) bool {
	log := t.svc.cfg.Creators
	if log == nil || !log.IsCreator(ctx, account, t.room) {
		return false
	}
	a, err := t.svc.access.loadCurrent(ctx, t.room)
	return err == nil && (isHost || a.links == 0) && t.svc.access.execute(ctx, upsertOwner, t.room, account) == nil
}
