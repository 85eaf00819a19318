package messaging

import (
	"context"
	"net/http"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// Retention is the retention period of a space. It is zero if the appliance does not report one.
type Retention struct {
	Days        int    // age at which messages expire; 0: never
	DefaultDays int    // period of the organization that hosts the space
	Custom      bool   // a moderator has chosen the period
	MinDays     int    // shortest period that a moderator can choose; 0: there is no choice
	MaxDays     int    // longest period that a moderator can choose
	ChangedBy   string // moderator who made the last change
	Changed     time.Time
}

// RetentionChange is a moderator's choice of a retention period.
type RetentionChange struct {
	Days int // 0: the organization's period
	// ConfirmDeletion allows a period that is shorter than the present one, which deletes existing
	// messages within an hour. Without it, such a change fails with the code "conflict".
	ConfirmDeletion bool
}

// SetRetention sets the retention period of a group, within the limits in SpaceInfo.Retention.
// The members receive a SpaceEvent.
func (s *Space) SetRetention(ctx context.Context, change RetentionChange) error {
	return s.client.api.call(ctx, http.MethodPut, s.path()+"/settings/retention", wire.RetentionChange(change), nil)
}
