package commands

import (
	"context"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/wire"
)

// firstOfficerName is the name that `sotto setup` gives too.
const firstOfficerName = "administrator"

var validCredential = lazyregexp.New(`^ko_[a-z0-9]{32}$`)

type firstOfficerInput struct {
	Code string `json:"code"`
	// The client generates the credential and has it saved first, so a lost response cannot lose it.
	Credential string `json:"credential"`
}

func appointFirstOfficer(ctx context.Context, c call, in firstOfficerInput) (none, error) {
	if !validCredential().MatchString(in.Credential) {
		return none{}, refuse(wire.StatusBadRequest, "bad_request", "credential: want ko_ and 32 random lowercase letters or digits")
	}
	if name, err := c.Keyring.Officer(ctx, in.Credential); err == nil && name == firstOfficerName {
		return none{}, nil // a repeated request
	}
	if err := c.SetupCode.Verify(ctx, in.Code); err != nil {
		return none{}, err
	}
	if err := c.Keyring.Record(ctx, audit.Entry{
		Org: c.Host, Event: "officer.authenticate", Outcome: audit.Done, Actor: c.actor, Object: firstOfficerName, Reason: "setup code",
	}); err != nil {
		return none{}, err
	}
	return none{}, keyring.Quorum{Keyring: c.Keyring}.AppointSingleAdministrator(ctx, firstOfficerName, in.Credential)
}
