package contentlink

import (
	"context"
	"net/http"

	"github.com/sotto-edge/sotto/internal/feature/messaging/wire"
	"github.com/sotto-edge/sotto/internal/kms/candidate"
	"github.com/sotto-edge/sotto/internal/unixsock"
)

// ListApproved returns the names of the approved service accounts. It is only a hint to ask the KMS.
const ListApproved Procedure[struct{}, []string] = "approved"

// HandleApproved serves ListApproved from the accounts socket of the local KMS.
func HandleApproved(router *Router, socket string) {
	ListApproved.Handle(router, func(ctx context.Context, _ struct{}) (names []string, _ error) {
		transport := unixsock.Transport(socket)
		defer transport.CloseIdleConnections()
		if newClient(transport).Call(ctx, http.MethodGet, "http://kms"+candidate.ApprovedPath, nil, &names) != nil {
			return nil, wire.Errorf(wire.CodeUnavailable, "no KMS answers on this machine")
		}
		return names, nil
	})
}
