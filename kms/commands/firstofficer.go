package commands

import (
	"context"
	"encoding/json"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/ops"
	"github.com/sotto-edge/sotto/kms/wire"
)

// firstOfficerName is the name that `sotto setup` gives too.
const firstOfficerName = "administrator"

var validCredential = lazyregexp.New(`^ko_[a-z0-9]{32}$`)

type firstOfficerInput struct {
	Code string `json:"code"`
	// The client generates the credential and has it saved first, so a lost response cannot lose it.
	Credential string `json:"credential"`
	// Services have no keys to approve yet. The caller's device can enable each once without the
	// credential, which a reloaded page no longer has.
	Services []keyring.Service `json:"services"`
}

// issueSetupCode is only for the operator's socket, which can appoint the first officer anyway.
func (r *Runner) issueSetupCode(ctx context.Context) (string, error) {
	code, err := r.SetupCode.Issue(ctx, time.Now())
	if err != nil {
		return "", err
	}
	return code, r.Keyring.Record(ctx, audit.Entry{Org: r.Host, Event: "officer.offer", Outcome: audit.Done, Actor: ops.Operator, Object: firstOfficerName, Reason: "setup code"})
}

func appointFirstOfficer(ctx context.Context, c call, in firstOfficerInput) (none, error) {
	if !validCredential().MatchString(in.Credential) {
		return none{}, refuse(wire.StatusBadRequest, "bad_request", "credential: want ko_ and 32 random lowercase letters or digits")
	}
	types := slices.DeleteFunc(slices.Clone(keyring.Services()), func(s keyring.Service) bool { return !slices.Contains(in.Services, s) })
	if len(types) != len(in.Services) {
		return none{}, refuse(wire.StatusBadRequest, "bad_request", "services: want distinct types of service")
	}
	if name, err := c.Keyring.Officer(ctx, in.Credential); err == nil && name == firstOfficerName {
		return none{}, c.SetupCode.SaveChoice(c.caller, types, time.Now()) // a repeated request
	}
	if err := c.SetupCode.Verify(ctx, in.Code); err != nil {
		return none{}, err
	}
	if err := c.Keyring.Record(ctx, audit.Entry{
		Org: c.Host, Event: "officer.authenticate", Outcome: audit.Done, Actor: c.actor, Object: firstOfficerName, Reason: "setup code",
	}); err != nil {
		return none{}, err
	}
	if err := (keyring.Quorum{Keyring: c.Keyring}).AppointSingleAdministrator(ctx, firstOfficerName, in.Credential); err != nil {
		return none{}, err
	}
	return none{}, c.SetupCode.SaveChoice(c.caller, types, time.Now())
}

// listChosenServices returns the types that the caller can enable without a credential.
func listChosenServices(ctx context.Context, c call) ([]keyring.Service, error) {
	types, err := c.SetupCode.ListChosen(c.caller)
	if len(types) == 0 {
		return nil, err
	}
	if s, err := c.Keyring.State(ctx); err != nil || !s.SingleAdministrator {
		return nil, err
	}
	return types, nil
}

// findOfficer returns the officer who has authorized a command, and the reason for the audit log.
func findOfficer(ctx context.Context, c call, command wire.Command) (officer, reason string, err error) {
	var in enableInput
	if command.Name == "enable-service" && command.Officer.Expose() == "" && json.Unmarshal([]byte(c.input), &in) == nil {
		if types, err := listChosenServices(ctx, c); err != nil || slices.Contains(types, in.Type) {
			return firstOfficerName, command.Name + ", as chosen at setup", err
		}
	}
	officer, err = c.Keyring.Officer(ctx, command.Officer.Expose())
	return officer, command.Name, err
}
