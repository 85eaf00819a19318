package access

import (
	"context"
	"encoding/json"
	"fmt"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	"github.com/sotto-edge/sotto/kms/wire"
	"github.com/sotto-edge/sotto/kms/xmppcommand"
)

// isXMPPConversation reports whether a new resource is a direct space with an XMPP contact, which can
// be a member of no other.
func isXMPPConversation(with wire.NewResource) bool {
	if !with.Moderated || len(with.AuthIDs) != 1 || len(with.ModeratorIDs) > 0 || len(with.KeyURIs) > 0 {
		return false
	}
	_, err := xmppaddr.ParseAccount(with.AuthIDs[0])
	return err == nil
}

// RunXMPPCommand answers a command of package xmppcommand. m may be nil.
func (m *Members) RunXMPPCommand(ctx context.Context, caller wire.Caller, command wire.Command) (any, error) {
	var in xmppcommand.Input
	switch {
	case m == nil:
		return nil, wire.Refuse(wire.StatusConflict, "conflict: the KMS follows no identity service")
	case json.Unmarshal([]byte(command.Input), &in) != nil:
		return nil, wire.Refuse(wire.StatusBadRequest, "bad_request: malformed input")
	case command.Name == xmppcommand.LookUpAddress:
		addresses := issuer.Addresses{Follower: m.cfg.Follower, Certificate: m.cfg.Certificate}
		address, err := addresses.LookUp(ctx, issuer.Address{Organization: m.cfg.Host, ID: in.ID, Email: in.Email})
		if err != nil {
			return nil, wire.Refuse(wire.StatusUnavailable, fmt.Sprintf("unavailable: look up the address: %.150s", err))
		}
		return address, nil
	case command.Name == xmppcommand.CreateConversation:
		var created wire.URI
		err := m.guardChange(ctx, nil, []string{in.User}, func() (err error) {
			created, err = m.Memberships.CreateXMPPConversation(ctx, caller, in.User, in.Contact)
			return err
		})
		return created.ID.String(), err
	}
	return nil, wire.Refuse(wire.StatusForbidden, "forbidden: this session cannot run the command")
}
