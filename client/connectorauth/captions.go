package connectorauth

import (
	"context"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// CaptionSession has the requests of a captions connector's signaling session.
type CaptionSession interface {
	// SendCaption sends a caption only with the protection that its audio had, and never in a group
	// other than the session's first. Otherwise the appliance could announce a fallback, or a group of
	// its own, to the connector alone, and read or dictate the captions of an encrypted meeting.
	SendCaption(ctx context.Context, caption wire.Caption, encrypted bool) error
	// ReportRecognizer sets Participant.Recognizer.
	ReportRecognizer(ctx context.Context, state string) error
}
