package ops

import (
	"context"
	"time"
)

// SignIns lets officers confirm sign-ins (docs/operate/kms.md#confirming-sign-ins).
type SignIns interface {
	// ListWaiting returns the newest sign-ins that await confirmation.
	ListWaiting(ctx context.Context) ([]WaitingSignIn, error)
	// Confirm records the decision of an authenticated officer.
	Confirm(ctx context.Context, officer string, c Confirmation) (ConfirmationResult, error)
	// AwaitsConfirmation reports whether the change of an identity provider or client secret is unconfirmed.
	AwaitsConfirmation(ctx context.Context, basis string) (bool, error)
}

// WaitingSignIn is a sign-in that awaits confirmation. It lacks the code, which an officer must get
// from the member.
type WaitingSignIn struct {
	Account string    `json:"account"`
	Address string    `json:"address"` // at the account's first sign-in
	Device  string    `json:"device"`
	Cause   string    `json:"cause"`
	Since   time.Time `json:"since"`
}

// Confirmation confirms one sign-in or, without Account, the change of an identity provider or of a
// client secret.
type Confirmation struct {
	Account string `json:"account,omitempty"` // ID or address
	Code    string `json:"code"`
}

// ConfirmationResult is the result of a Confirmation.
type ConfirmationResult struct {
	Confirmed bool `json:"confirmed"` // false: a second officer must agree
}

type changeQuery struct {
	Basis string `json:"basis"`
}

type changeStatus struct {
	Waiting bool `json:"waiting"`
}

func (a *api) registerSignIns(signIns SignIns) {
	handle(a, "GET /v1/sign-ins", anybody, func(ctx context.Context, _ string, _ struct{}) ([]WaitingSignIn, error) {
		return signIns.ListWaiting(ctx)
	})
	handle(a, "POST /v1/sign-ins/confirm", officers, signIns.Confirm)
	handle(a, "POST /v1/sign-ins/check", anybody, func(ctx context.Context, _ string, q changeQuery) (changeStatus, error) {
		waiting, err := signIns.AwaitsConfirmation(ctx, q.Basis)
		return changeStatus{waiting}, err
	})
}
