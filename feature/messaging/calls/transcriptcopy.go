package calls

import (
	"context"
	"errors"
	"strconv"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
)

// DeleteTranscriptCopy deletes the messages that copy the transcript of a recording.
func (s *Service) DeleteTranscriptCopy(ctx context.Context, space, recording string) error {
	err := s.cfg.Spaces.Maintain(ctx, space, func(e spaces.Editor) error {
		for part := 0; ; part++ {
			m, found, err := e.FindMessage(spaces.TranscriptPrefix + recording + "_" + strconv.Itoa(part))
			if found {
				err = e.Delete(m, wire.DeletedByPolicy)
			}
			if !found || err != nil {
				return err
			}
		}
	})
	if problem, ok := errors.AsType[*wire.Problem](err); ok && problem.Code == wire.CodeNotFound { // the space is gone
		return nil
	}
	return err
}
