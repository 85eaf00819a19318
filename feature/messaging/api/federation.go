package api

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// Federation connects the API to the spaces and accounts of other installations.
type Federation interface {
	// Forward answers a request about a foreign space, unless it returns an error.
	Forward(http.ResponseWriter, *http.Request, Caller) (forwarded bool, err error)
	// ForwardTyping announces typing in a foreign space.
	ForwardTyping(ctx context.Context, account, space string, thread int64) (forwarded bool, err error)
	// MergeSpaces adds the account's foreign spaces to a page of its local ones.
	MergeSpaces(ctx context.Context, account string, local wire.Spaces, after string, limit int) (wire.Spaces, error)
	// CheckAdmission asks the installations of foreign members whether they accept new members. space
	// is empty for a new space.
	CheckAdmission(ctx context.Context, actor, space string, change wire.MemberChange) error
	// FindDirect returns the foreign space that a new direct space would duplicate. Call it after
	// CheckAdmission.
	FindDirect(ctx context.Context, actor string, in wire.NewSpace) (space wire.Space, found bool, err error)
}

// standalone is the Federation of an installation without peers.
type standalone struct{}

// Forward implements Federation.
func (standalone) Forward(http.ResponseWriter, *http.Request, Caller) (bool, error) {
	return false, nil
}

// ForwardTyping implements Federation.
func (standalone) ForwardTyping(context.Context, string, string, int64) (bool, error) {
	return false, nil
}

// MergeSpaces implements Federation.
func (standalone) MergeSpaces(_ context.Context, _ string, local wire.Spaces, _ string, _ int) (wire.Spaces, error) {
	return local, nil
}

// FindDirect implements Federation.
func (standalone) FindDirect(context.Context, string, wire.NewSpace) (wire.Space, bool, error) {
	return wire.Space{}, false, nil
}

// CheckAdmission implements Federation.
func (standalone) CheckAdmission(context.Context, string, string, wire.MemberChange) error {
	return nil
}
