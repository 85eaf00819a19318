// Package commands implements the administrative commands of the KMS protocol
// (docs/reference/kms-commands.md). Pass a [Runner] to kms.New.
//
// Guarantees:
//   - Every command needs an account with a role. A decision of the organization also needs an
//     officer's credential, and the audit log names both.
//   - No command appoints an officer without a credential or the setup code, or creates a service
//     account for a key that the caller chooses. Those need the KMS's own socket.
//   - No output contains a key.
package commands

import (
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/kms/audit"
	"github.com/sotto-edge/sotto/kms/candidate"
	"github.com/sotto-edge/sotto/kms/decision"
	"github.com/sotto-edge/sotto/kms/dlpregistry"
	"github.com/sotto-edge/sotto/kms/keyring"
	"github.com/sotto-edge/sotto/kms/ops"
	"github.com/sotto-edge/sotto/kms/seal"
	"github.com/sotto-edge/sotto/kms/servicesettings"
	"github.com/sotto-edge/sotto/kms/setupcode"
	"github.com/sotto-edge/sotto/kms/wire"
)

// Runner implements kms.Commands. All fields are required.
type Runner struct {
	Host    string
	Keyring *keyring.Keyring
	Store   *store.Store
	Barrier *seal.Barrier
	SignIns ops.SignIns
	// Lifetime bounds a key rotation, which continues when its client disconnects.
	Lifetime context.Context
	// Refused audits a request without the necessary role or credential.
	Refused func(caller wire.Caller, reason string)
	// ServiceRemoved ends the sessions of a service account.
	ServiceRemoved func(account string)
	// Transfers is zero if there is no identity service.
	Transfers keyring.Transfers
	// FindSourceEnd is keyring.Sources.FindEnd, and may be nil.
	FindSourceEnd func(owner, device string, issued time.Time) string
	// RunXMPPCommand answers the XMPP gateway, once it has consent.
	RunXMPPCommand func(context.Context, wire.Caller, wire.Command) (any, error)

	Candidates candidate.Registry
	Providers  dlpregistry.Registry
	Settings   servicesettings.Registry
	SetupCode  setupcode.Verifier
}

// call is an authorized command.
type call struct {
	*Runner
	caller wire.Caller
	actor  string // the officer if the command needs one, or else the account
	input  string
}

type definition struct {
	permissions  []string // the caller needs one of them; nil: any user
	needsOfficer bool
	run          func(context.Context, call) (any, error)
}

// findDefinition returns a definition without a function for an unknown name.
func findDefinition(name string) definition {
	viewers, changers, auditors := []string{issuer.SeesKeys}, []string{issuer.ChangesKeys}, []string{issuer.ChangesKeys, issuer.Compliance}
	administrators := []string{issuer.RolePrefix + "admin", issuer.RolePrefix + "operator"}
	return map[string]definition{
		ListMembers:        {administrators, false, withInput(listMembers)},
		AppointModerator:   {administrators, false, withInput(appointModerator)},
		ListSources:        {administrators, false, withInput(listSources)},
		RemoveSource:       {administrators, false, withInput(removeSource)},
		DetachResource:     {administrators, false, withInput(detachResource)},
		"get-state":        {viewers, false, withInput(getState)},
		"list-resources":   {viewers, false, withInput(listResources)},
		"get-resource":     {viewers, false, withInput(getResource)},
		"rotate-kek":       {changers, false, withInput(rotateKEK)},
		"rotate-resource":  {changers, false, withInput(rotateResource)},
		"withdraw-consent": {changers, false, withInput(withdrawConsent)},
		"remove-service":   {changers, false, withInput(removeService)},
		"list-audit":       {auditors, false, withInput(listAudit)},
		"verify-audit":     {auditors, false, withInput(verifyAudit)},
		"list-sign-ins":    {viewers, false, withInput(listSignIns)},
		"confirm-sign-in":  {viewers, true, withInput(confirmSignIn)},
		"request-transfer": {administrators, false, withInput(requestTransfer)},
		"approve-transfer": {viewers, true, withInput(approveTransfer)},
		"verify-officer":   {viewers, true, withInput(verifyOfficer)},
		"give-consent":     {viewers, true, withInput(giveConsent)},
		"approve-service":  {viewers, true, withInput(approveService)},
		"enable-service":   {viewers, true, withInput(enableService)},
		"list-providers":   {viewers, false, withInput(listProviders)},
		"add-provider":     {viewers, true, withInput(addProvider)},
		"approve-provider": {viewers, true, withInput(approveProvider)},
		"remove-provider":  {changers, false, withInput(removeProvider)},
		"add-officer":      {viewers, true, withInput(addOfficer)},
		"require-two":      {viewers, true, withInput(requireTwoOfficers)},
		"remove-officer":   {viewers, true, withInput(removeOfficer)},
		"request-deletion": {viewers, true, withInput(requestDeletion)},
		"approve-deletion": {viewers, true, withInput(approveDeletion)},
		"cancel-deletion":  {viewers, true, withInput(cancelDeletion)},

		"appoint-first-officer": {administrators, false, withInput(appointFirstOfficer)},

		"list-own-sources":  {nil, false, withInput(listOwnSources)},
		"remove-own-source": {nil, false, withInput(removeOwnSource)},

		servicesettings.ListCommand:    {viewers, false, withInput(listSettings)},
		servicesettings.SetCommand:     {viewers, true, withInput(setSettings)},
		servicesettings.ApproveCommand: {viewers, true, withInput(approveSettings)},
		servicesettings.RemoveCommand:  {changers, false, withInput(removeSettings)},
	}[name]
}

// withInput decodes the input of a command strictly.
func withInput[In, Out any](run func(context.Context, call, In) (Out, error)) func(context.Context, call) (any, error) {
	return func(ctx context.Context, c call) (any, error) {
		var in In
		if c.input != "" {
			decoder := json.NewDecoder(strings.NewReader(c.input))
			decoder.DisallowUnknownFields()
			if !json.Valid([]byte(c.input)) || decoder.Decode(&in) != nil {
				return nil, refuse(wire.StatusBadRequest, "bad_request", "the input is malformed or has an unknown member")
			}
		}
		return run(ctx, c, in)
	}
}

// RunCommand implements kms.Commands.
func (r *Runner) RunCommand(ctx context.Context, caller wire.Caller, permissions string, command wire.Command) (string, error) {
	d := findDefinition(command.Name)
	if d.run == nil {
		return "", refuse(wire.StatusBadRequest, "bad_request", "unknown command")
	}
	if d.permissions != nil && !slices.ContainsFunc(d.permissions, func(p string) bool { return issuer.May(permissions, p) }) {
		r.Refused(caller, command.Name+": no role allows it")
		return "", refuse(wire.StatusForbidden, "forbidden", "your roles do not allow this command")
	}
	c := call{Runner: r, caller: caller, actor: caller.User + "@" + caller.Domain, input: command.Input}
	if d.needsOfficer {
		officer, reason, err := findOfficer(ctx, c, command)
		if errors.Is(err, keyring.ErrOfficer) {
			r.Refused(caller, command.Name+": invalid officer credential")
		} else if err == nil {
			err = r.Keyring.Record(ctx, audit.Entry{
				Org: r.Host, Event: "officer.authenticate", Outcome: audit.Done, Actor: c.actor, Client: caller.Device, Object: officer, Reason: reason,
			})
		}
		if err != nil {
			return "", describeError(err)
		}
		c.actor = officer
	}
	out, err := d.run(ctx, c)
	if errors.Is(err, setupcode.ErrInvalid) {
		r.Refused(caller, command.Name+": invalid setup code")
	}
	if err != nil {
		return "", describeError(decision.RecordRefusal(ctx, r.Keyring, c.actor, command.Name, err))
	}
	text, err := json.Marshal(out)
	return string(text), err
}

// refuse returns a refusal whose reason begins with a stable code.
func refuse(status int, code, detail string) *wire.Error {
	return wire.Refuse(status, code+": "+detail)
}

func describeError(err error) error {
	for _, known := range []struct {
		err    error
		status int
		code   string
	}{
		{keyring.ErrOfficer, wire.StatusForbidden, "officer_required"},
		{setupcode.ErrInvalid, wire.StatusForbidden, "wrong_code"},
		{keyring.ErrHasOfficers, wire.StatusConflict, "conflict"},
		{keyring.ErrSame, wire.StatusForbidden, "same_officer"},
		{keyring.ErrName, wire.StatusBadRequest, "bad_name"},
		{keyring.ErrDays, wire.StatusBadRequest, "bad_request"},
		{keyring.ErrService, wire.StatusBadRequest, "bad_request"},
		{keyring.ErrNobody, wire.StatusBadRequest, "not_found"},
		{keyring.ErrStay, wire.StatusConflict, "last_officers"},
		{keyring.ErrLastOfficer, wire.StatusConflict, "last_officers"},
		{keyring.ErrNotSingle, wire.StatusConflict, "conflict"},
		{keyring.ErrKey, wire.StatusConflict, "wrong_key"},
		{keyring.ErrDeletion, wire.StatusConflict, "conflict"},
		{keyring.ErrMany, wire.StatusConflict, "conflict"},
		{seal.ErrSealed, wire.StatusUnavailable, "busy"},
		{store.ErrUnavailable, wire.StatusUnavailable, "busy"},
	} {
		if errors.Is(err, known.err) {
			return refuse(known.status, known.code, strings.TrimPrefix(known.err.Error(), "keyring: "))
		}
	}
	return err
}
