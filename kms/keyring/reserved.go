package keyring

import (
	"github.com/sotto-edge/sotto/kms/wire"
)

// Summarizer is the type of Sotto's assistant. It fetches only the keys of resources that are reserved
// for it. An account of the type Assistant fetches the keys of spaces.
const Summarizer Service = "summarizer"

var setReservation = Domain.Query(`UPDATE kr_resource SET reserved_for = ? WHERE id = ?`)

func validateReservation(caller wire.Caller, with wire.NewResource) error {
	switch kind := Service(with.ReservedFor); {
	case kind == "":
	case kind != CalDAV && kind != Summarizer:
		return wire.Refuse(wire.StatusBadRequest, "reservedFor: want caldav or summarizer")
	case len(with.AuthIDs)+len(with.ModeratorIDs)+len(with.KeyURIs) > 0:
		return wire.Refuse(wire.StatusBadRequest, "a reserved resource has no other members and no existing keys")
	case caller.Integration:
		return wire.Refuse(wire.StatusForbidden, "an OAuth client cannot reserve a resource")
	}
	return nil
}

// excludesCaller reports whether a reservation keeps the keys from a caller. It also excludes later
// members, so that a reserved resource cannot hold a conversation that compliance services cannot read.
func (r resourceRow) excludesCaller(caller wire.Caller, subject string) bool {
	switch {
	case r.reservedFor == "":
		return false
	case caller.Service != "":
		return caller.Service != r.reservedFor
	}
	return subject != r.creator || caller.Integration
}
