// Package counters holds the event counters of one instance of the identity service. The appliance
// reads them at [Path] and exposes them as metrics.
package counters

import (
	"maps"
	"sync"

	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

// Path is the operation that returns the counters.
const Path = "/v1/counters"

// DependenciesPath is the operation that returns Dependencies.
const DependenciesPath = "/v1/dependencies"

// Dependencies has the outside services of an instance.
type Dependencies struct {
	Dependencies []dependency.Status `json:"dependencies,omitempty"`
}

// IdentityCounters are the counts since the start of an instance. Each map has a fixed set of keys.
type IdentityCounters struct {
	SSOSignIns  int64            `json:"ssoSignIns" metric:"sso_sign_ins_total" help:"Sign-ins that an identity provider authenticated and that were accepted."`
	SSORefusals map[string]int64 `json:"ssoRefusals" metric:"sso_refusals_total" label:"cause" help:"Refused attempts at single sign-on."`
	SSOWarnings map[string]int64 `json:"ssoWarnings" metric:"sso_warnings_total" label:"cause" help:"Sign-ins that were accepted although the identity provider withheld a detail or its clock was ahead."`

	DirectoryPasswords map[string]int64 `json:"directoryPasswords" metric:"directory_passwords_total" label:"outcome" help:"Passwords that were checked with an LDAP directory."`
	DirectorySyncs     map[string]int64 `json:"directorySyncs" metric:"directory_syncs_total" label:"outcome" help:"Synchronizations of LDAP directories."`
	SCIMErrors         map[string]int64 `json:"scimErrors" metric:"scim_errors_total" label:"status" help:"SCIM requests that were answered with an error."`

	UnknownInput map[string]int64 `json:"unknownInput" metric:"api_unknown_input_total" label:"part" help:"API requests refused for an unknown or repeated query parameter or field, or for an unexpected body."`
}

// NewIdentityCounters returns counters in which every label value is zero, so that a first event
// shows as an increase.
func NewIdentityCounters() IdentityCounters {
	return IdentityCounters{
		SSORefusals: newLabeled("unavailable", "denied", "malformed", "signature", "clock", "audience", "issuer", "unsolicited", "client", "code", "claims",
			"userinfo", "groups_omitted", "not_in_group", "address", "address_subject", "not_linked", "no_account", "disabled", "origin", "flow", "other"),
		SSOWarnings: newLabeled("userinfo", "groups_omitted", "clock"),

		DirectoryPasswords: newLabeled("accepted", "wrong_password", "password_expired", "password_must_change", "account_disabled",
			"account_expired", "account_locked", "account_restricted", "entry_not_found", "unavailable"),
		DirectorySyncs: newLabeled("succeeded", "blocked", "failed"),
		SCIMErrors:     newLabeled("400", "401", "403", "404", "405", "409", "413", "429", "501", "503"),

		UnknownInput: newLabeled("parameter", "field", "body"),
	}
}

func (c IdentityCounters) clone() IdentityCounters {
	c.SSORefusals, c.SSOWarnings = maps.Clone(c.SSORefusals), maps.Clone(c.SSOWarnings)
	c.DirectoryPasswords, c.DirectorySyncs, c.SCIMErrors = maps.Clone(c.DirectoryPasswords), maps.Clone(c.DirectorySyncs), maps.Clone(c.SCIMErrors)
	c.UnknownInput = maps.Clone(c.UnknownInput)
	return c
}

func newLabeled(values ...string) map[string]int64 {
	counts := make(map[string]int64, len(values))
	for _, value := range values {
		counts[value] = 0
	}
	return counts
}

// Set guards the counters. It is safe for concurrent use.
type Set struct {
	mu     sync.Mutex
	counts IdentityCounters
}

// NewSet returns a Set whose counters are zero.
func NewSet() *Set { return &Set{counts: NewIdentityCounters()} }

// Update changes the counters. Call it outside transactions, which may be repeated.
func (s *Set) Update(change func(*IdentityCounters)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	change(&s.counts)
}

// Read returns a copy of the counters.
func (s *Set) Read() IdentityCounters {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.counts.clone()
}
