package admin

import (
	"context"
	"net/http"

	"github.com/danielgtaylor/huma/v2"

	"github.com/sotto-edge/sotto/control/adminaccess"
)

func registerEndMeeting(api huma.API, o operations) {
	huma.Register(api, adminaccess.Require(adminaccess.MeetingsWrite, huma.Operation{
		OperationID: "end-meeting", Method: http.MethodPost, Path: "/admin/v1/conferences/{room}/end",
		Summary: "End a meeting for all participants, and keep its room, link and schedule", Errors: []int{http.StatusUnauthorized, http.StatusNotFound},
	}), func(ctx context.Context, in *inRoom) (*nothing, error) {
		if err := o.cfg.Tokens.EndMeeting(ctx, in.Room); err != nil {
			return nil, o.refusal("end the meeting in "+in.Room, err)
		}
		return nil, nil
	})
}
