package providers

import (
	"cmp"
	"context"
	"errors"
	"strings"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/counters"
	"github.com/sotto-edge/sotto/feature/identity/flow"
	"github.com/sotto-edge/sotto/feature/identity/search"
	"github.com/sotto-edge/sotto/feature/identity/sso"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

const (
	causeUserInfo core.Cause = "UserInfo request failed"
	causeClock    core.Cause = "identity provider's clock is ahead"
	causeOrigin   core.Cause = "origin is not one of the identity provider's"

	ssoWarning = "sso.warning" // the audit event of a sign-in that lacked a detail
	// remedyPrefix precedes the remedy, which ends the object of an audit record.
	remedyPrefix = "; remedy: "
	// problemWindow is how many of the newest audit records are searched for problems.
	problemWindow = 50_000
)

var selectProblems = core.Domain.Query(`SELECT at, reason, object FROM id_audit WHERE organisation = ? AND number > ? AND object LIKE ? ESCAPE '\'
	AND (event = 'sso.warning' OR outcome = 'refused' AND event IN ('sso.sign-in', 'sso.renew', 'sso.link', 'session.open')) ORDER BY number DESC LIMIT 20`)

// diagnosis is the metric label of a cause, and its remedy unless the refusal has a more precise one.
type diagnosis struct{ label, remedy string }

const retryRemedy = "the user starts again, and finishes within ten minutes in the same browser"

var diagnoses = map[core.Cause]diagnosis{
	core.Cause(sso.Unavailable):   {"unavailable", "run `sotto ctl sso test`"},
	core.Cause(sso.Denied):        {"denied", "read the provider's log"},
	core.Cause(sso.Malformed):     {"malformed", "compare the application's settings at the provider with `sotto ctl sso show`"},
	core.Cause(sso.Signature):     {"signature", "check the provider's signing key"},
	core.Cause(sso.Expired):       {"clock", "synchronize both clocks with NTP"},
	core.Cause(sso.Audience):      {"audience", "check the client ID or entity ID"},
	core.Cause(sso.Issuer):        {"issuer", "the provider must use the issuer of its discovery document in responses and tokens"},
	core.Cause(sso.Unsolicited):   {"unsolicited", retryRemedy},
	core.Cause(sso.ClientRefused): {"client", "check the client ID and secret"},
	core.Cause(sso.CodeRefused):   {"code", retryRemedy},
	core.Cause(sso.Claims):        {"claims", "look at the claims in a test sign-in"},

	causeUserInfo:        {"userinfo", "check the provider's UserInfo endpoint"},
	causeGroupsOmitted:   {"groups_omitted", "configure the provider to send only the groups that are assigned to the application"},
	causeNotInGroup:      {"not_in_group", "compare allowedGroups and claims.groups with the claims received"},
	causeNoAddress:       {"address", "compare mailDomains and claims.email with the claims received"},
	causeOtherAddress:    {"address", "the user signs in at the provider with the account's address, or an administrator runs `sotto ctl sso link`"},
	causeAddressSubject:  {"address_subject", addressSubjectHint},
	causeClock:           {"clock", "synchronize both clocks with NTP"},
	causeNotLinked:       {"not_linked", "the user links the account on the account page, or an administrator with `sotto ctl sso link`"},
	causeLinkedElsewhere: {"not_linked", "remove the other link with `sotto ctl sso unlink`"},
	causeNoAccount:       {"no_account", "set --create-accounts (createAccounts), or provision the account from a directory that names this provider"},
	core.CauseDisabled:   {"disabled", "enable the account, in its directory if it has one"},
	causeOrigin:          {"origin", "if the origin is yours, add it with --origin (origins) and register its return URL at the provider"},
	causeProviderChanged: {"flow", retryRemedy},
	flow.CauseUnknown:    {"flow", retryRemedy},
	flow.CauseOtherKey:   {"flow", retryRemedy},
}

// detailedRefusal is a refusal with the particulars of its cause.
type detailedRefusal struct {
	*core.Refusal
	finding *sso.Error
}

// Unwrap returns the refusal.
func (r detailedRefusal) Unwrap() error { return r.Refusal }

func refuseWithDetail(e core.Entry, cause core.Cause, finding *sso.Error, response *problem.Problem) error {
	return detailedRefusal{core.Refuse(e, cause, response), finding}
}

// explanation is what an administrator learns of a refusal or a warning.
type explanation struct {
	diagnosis
	cause  core.Cause
	detail string
}

// explainCause takes a nil finding if there are no particulars.
func explainCause(cause core.Cause, finding *sso.Error) explanation {
	x := explanation{diagnosis: diagnoses[cause], cause: cause}
	if finding != nil {
		x.detail, x.remedy = finding.Detail, cmp.Or(finding.Hint, x.remedy)
	}
	return x
}

// explainRefusal returns a nil refusal if err is none.
func explainRefusal(err error) (*core.Refusal, explanation) {
	r, ok := errors.AsType[*core.Refusal](err)
	if !ok {
		return nil, explanation{}
	}
	detailed, _ := errors.AsType[detailedRefusal](err)
	x := explainCause(r.Entry.Reason, detailed.finding)
	x.label, x.remedy = cmp.Or(x.label, "other"), cmp.Or(x.remedy, r.Problem.Hint, retryRemedy)
	return r, x
}

// explainMissingDetail returns the warning about a sign-in that lacks a detail or has a wrong time.
func explainMissingDetail(p providerRow, u sso.User) (_ explanation, found bool) {
	if u.GroupsOmitted && p.usesGroups() {
		return explainCause(causeGroupsOmitted, &sso.Error{Detail: "mapped groups and roles are revoked"}), true
	}
	if u.UserInfoFailure == nil && u.ClockWarning != nil {
		return explainCause(causeClock, u.ClockWarning), true
	}
	x := explainCause(causeUserInfo, u.UserInfoFailure)
	if u.GroupSource == sso.GroupsUnknown && p.usesGroups() {
		x.detail += "; mapped groups are unchanged"
	}
	return x, u.UserInfoFailure != nil
}

// appendDetail returns the text, followed by the detail if there is one.
func (x explanation) appendDetail(text string) string {
	return strings.TrimSuffix(text+": "+x.detail, ": ")
}

// reportFailure returns the error for the client. It counts a refusal, and audits it with its remedy.
func (f *roundTrips) reportFailure(ctx context.Context, provider string, err error) error {
	if r, x := explainRefusal(err); r != nil {
		if !strings.HasPrefix(r.Entry.Object, provider) {
			r.Entry.Object = strings.TrimSuffix(provider+": "+r.Entry.Object, ": ")
		}
		r.Entry.Object = strings.TrimPrefix(x.appendDetail(r.Entry.Object)+remedyPrefix+x.remedy, "; ")
		f.core.Counters.Update(func(c *counters.IdentityCounters) { c.SSORefusals[x.label]++ })
	}
	return f.core.ReportError(ctx, err)
}

func (f *roundTrips) countSignIn(p providerRow, u sso.User) {
	f.core.Counters.Update(func(c *counters.IdentityCounters) {
		c.SSOSignIns++
		if x, found := explainMissingDetail(p, u); found {
			c.SSOWarnings[x.label]++
		}
	})
}

// listProblems serves the records about one provider to administrators, who cannot read the audit log.
func (p *registry) listProblems(ctx context.Context, c *core.Caller, provider string) (sso.SignInProblems, error) {
	return core.Read(ctx, p.core, func(tx *store.Tx) (out sso.SignInProblems, err error) {
		row, err := findProvider(tx, c, provider)
		if err != nil {
			return out, err
		}
		newest, err := core.ReadCounter(tx, "audit")
		if err != nil {
			return out, err
		}
		found, err := store.All(tx, selectProblems, []any{row.organisation, newest - problemWindow, search.EscapeLike.Replace(row.id) + "%"}, scanProblem)
		out.Problems = append([]sso.SignInProblem{}, found...)
		return out, err
	})
}

func scanProblem(r store.Row) (p sso.SignInProblem, err error) {
	var at int64
	var object string
	err = r.Scan(&at, &p.Cause, &object)
	p.At, p.Refused, p.Remedy = store.Time(at), p.Cause != "", diagnoses[core.Cause(p.Cause)].remedy
	if i := strings.LastIndex(object, remedyPrefix); i >= 0 {
		object, p.Remedy = object[:i], object[i+len(remedyPrefix):]
	}
	_, p.Detail, _ = strings.Cut(object, ": ") // after the provider's ID
	if !p.Refused {                            // only the record of a refusal has a reason
		p.Cause, p.Detail, _ = strings.Cut(p.Detail, ": ")
	}
	return p, err
}
