package contentlink

import (
	"context"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/kms/approvals"
)

// ListApproved returns the names of the approved service accounts with consent. It is only a hint: a
// process waits for it before it tries a new key, because the KMS audits each refused session.
const ListApproved Procedure[struct{}, []string] = "approved"

// HandleApproved serves ListApproved.
func HandleApproved(router *Router, kms *approvals.Reader) {
	ListApproved.Handle(router, func(ctx context.Context, _ struct{}) (names []string, _ error) {
		summary, err := kms.Read(ctx)
		if err != nil {
			return nil, wire.Errorf(wire.CodeUnavailable, "the KMS does not answer")
		}
		for _, accounts := range summary.Consents {
			names = append(names, accounts...)
		}
		return names, nil
	})
}
