// Package holdcheck defines the messages with which the identity service asks the appliance about
// legal holds (docs/reference/identity-api.md#hold-checks).
package holdcheck

import "github.com/sotto-edge/sotto/internal/auth/issuer"

// Path takes HoldAnswers and returns HoldChecks. It is below issuer.StatusPath, and so needs the
// relay token on the secure channel.
const Path = issuer.StatusPath + "/holds"

// GuestsQuery follows Path if the appliance knows the holds on guests. It is not in the body, where a
// service of version 1.2 would refuse it.
const GuestsQuery = "?guests=true"

// MaxChecks limits the checks in one message.
const MaxChecks = 100

// HoldChecks are the checks that await an answer.
type HoldChecks struct {
	Accounts map[string]string `json:"accounts" doc:"Account IDs, by the ID of the check."`
}

// HoldAnswers are the appliance's answers to HoldChecks.
type HoldAnswers struct {
	Held map[string]bool `json:"held,omitempty" maxProperties:"100" doc:"Whether a legal hold covers the account, by the ID of the check."`
}

// AuditCountPath returns an AuditCount for the query parameter "before". It is restricted like Path.
const AuditCountPath = issuer.StatusPath + "/audit-count"

// AuditCount is the number of audit records that a retention would delete if no hold applied.
type AuditCount struct {
	Records int64 `json:"records"`
}
