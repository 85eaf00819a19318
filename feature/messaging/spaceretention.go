package messaging

import (
	"context"
	"fmt"
	"net/http"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/control/activity"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
)

// registerSpaceRetention lets moderators set the period of a group, and audits each change.
func registerSpaceRetention(server *api.Server, periods retention.Periods, log *activity.Log) {
	api.Register(server, api.Operation("preview-space-retention", http.MethodGet, "/spaces/{space}/settings/retention/preview", "Count the messages that a retention period would delete"),
		func(ctx context.Context, actor string, in *struct {
			api.InSpace
			Days int `query:"days" minimum:"0" maximum:"36500" doc:"0: the organization's period."`
		},
		) (*struct{ Body retention.Loss }, error) {
			loss, err := periods.Preview(ctx, actor, in.Space, in.Days)
			return &struct{ Body retention.Loss }{loss}, err
		})
	const name = "set-space-retention"
	api.Register(server, api.Operation(name, http.MethodPut, "/spaces/{space}/settings/retention", "Set the retention period of a group"),
		func(ctx context.Context, actor string, in *struct {
			api.InSpace
			Body wire.RetentionChange
		},
		) (*struct{}, error) {
			err := periods.Set(ctx, actor, in.Space, in.Body)
			if err == nil {
				object := fmt.Sprintf("%s days=%d", in.Space, in.Body.Days)
				log.Add(activity.Entry{Kind: activity.Admin, Event: name, Actor: api.CallerOf(ctx).Claims.Subject, Object: object})
			}
			return nil, err
		})
}
