package audioport

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// VideoReporter is the part of a client's Session that describes a caller's video in the roster.
type VideoReporter interface {
	ReportVideo(context.Context, wire.CallerVideo) error
}

// ReportVideo sends a report in the port's current session.
func ReportVideo(ctx context.Context, port *Port, video wire.CallerVideo) error {
	if state := port.Load(); state != nil {
		if reporter, ok := state.Session.(VideoReporter); ok {
			return reporter.ReportVideo(ctx, video)
		}
	}
	return errors.New("audioport: report video: the client has no session")
}
