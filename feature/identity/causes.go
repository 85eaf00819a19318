package identity

import (
	"github.com/sotto-edge/sotto/feature/identity/core"
)

// Cause is the reason for a refusal, as the audit log states it. An unauthenticated client gets the
// same response for all of them.
type Cause string

// The causes of refusals.
const (
	CauseProof     = Cause(core.CauseProof)
	CauseSignature = Cause(core.CauseSignature)
	CauseTarget    = Cause(core.CauseTarget)
	CauseReplayed  = Cause(core.CauseReplayed)
	CauseBody      = Cause(core.CauseBody)
	CauseOpenWay   = Cause(core.CauseOpenWay)
	CauseHash      = Cause(core.CauseHash)
	CauseToken     = Cause(core.CauseToken)
	CauseExpired   = Cause(core.CauseExpired)
	CauseAudience  = Cause(core.CauseAudience)
	CauseKey       = Cause(core.CauseKey)
	CauseSignedOut = Cause(core.CauseSignedOut)
	CauseDisabled  = Cause(core.CauseDisabled)
	CauseUnknown   = Cause(core.CauseUnknown)
	CausePassword  = Cause(core.CausePassword)
	CauseLocked    = Cause(core.CauseLocked)
	CauseSpent     = Cause(core.CauseSpent)
	CauseRefresh   = Cause(core.CauseRefresh)
	CauseEnded     = Cause(core.CauseEnded)
	CauseIdle      = Cause(core.CauseIdle)
	CauseCode      = Cause(core.CauseCode)
	CauseRight     = Cause(core.CauseRight)
)
