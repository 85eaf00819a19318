package keyring

import (
	"context"
	"slices"

	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/wire"
)

// XMPP is the type of the XMPP gateway. It fetches only the keys of direct spaces with XMPP contacts.
const XMPP Service = "xmpp"

func (r resourceRow) hasXMPPContact() bool {
	return xmppaddr.IsContact(r.peer) || xmppaddr.IsContact(r.creator)
}

// adjustXMPPService lists the gateway for its own conversations only. It does so even without consent,
// because a later consent would forward the messages that are waiting.
func (r resourceRow) adjustXMPPService(consented []string) []string {
	services := slices.DeleteFunc(consented, func(service string) bool { return service == string(XMPP) })
	if r.hasXMPPContact() {
		services = append(services, string(XMPP))
	}
	return services
}

// CreateXMPPConversation creates, for an XMPP service with consent, the fixed resource of a direct
// space that a contact starts with a user.
func (m *Memberships) CreateXMPPConversation(ctx context.Context, caller wire.Caller, user, contact string) (wire.URI, error) {
	k, id := m.ring, wire.NewID().String()
	if _, err := xmppaddr.ParseAccount(contact); err != nil || k.subject(user, k.cfg.Host) != user {
		return wire.URI{}, wire.Refuse(wire.StatusBadRequest, "want an account of this organization and an XMPP contact")
	}
	uri := k.uri(wire.Resources, id)
	e := k.entry(caller, "resource.create", uri)
	e.Resource = uri.String()
	return uri, k.answer(ctx, k.update(ctx, func(tx *store.Tx) error {
		if caller.Service != string(XMPP) || caller.Domain != k.cfg.Host {
			return refuse(e, forbidden, "not an XMPP gateway of this organization")
		}
		if err := k.consented(tx, caller, e); err != nil {
			return err
		}
		if _, err := tx.Exec(addConversation, id, k.cfg.Host, contact, user, store.Micros(k.now())); err != nil {
			return err
		}
		if _, err := k.log.Append(tx, e); err != nil {
			return err
		}
		r := resourceRow{id: id}
		if _, err := k.letIn(tx, caller, r, []string{contact}, wire.Moderator); err != nil {
			return err
		}
		if _, err := k.letIn(tx, caller, r, []string{user}, wire.Participant); err != nil {
			return err
		}
		return k.renew(tx, caller, &r)
	}))
}

var addConversation = Domain.Query(`INSERT INTO kr_resource (id, org, creator, peer, created, moderated, fixed, current, bound, state)
	VALUES (?, ?, ?, ?, ?, TRUE, TRUE, '', 0, 'active')`)
