package admin

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
)

func registerResetLinks(api huma.API, o operations) {
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsWrite, huma.Operation{
		OperationID: "reset-links", Method: http.MethodPost, Path: "/admin/v1/conferences/{room}/reset-links",
		Summary: "End all tokens of a room and issue a new host token", Errors: []int{http.StatusUnauthorized, http.StatusNotFound},
	}), func(ctx context.Context, in *inRoom) (*newMeeting, error) {
		m, err := o.cfg.Tokens.ResetLinks(ctx, adminaccess.GetCaller(ctx), in.Room)
		if err != nil {
			return nil, o.refusal("reset the links of "+in.Room, err)
		}
		return &newMeeting{m}, nil
	})
}
