package client

import (
	"context"

	"github.com/sotto-edge/sotto/client/internal/e2ee"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// ErrViewerLinkRefused means that the meeting is Zero-Trust, is not end-to-end encrypted, or has a
// client of a release that cannot show a viewer link. The error that wraps it says which.
var ErrViewerLinkRefused = e2ee.ErrViewerLinkRefused

// ViewerLink returns the URL of the meeting's encrypted viewer link. Anyone who has it can watch the
// main room, so keep it secret. If the meeting has no link, it creates one, which requires the host role.
func (e *Encryption) ViewerLink(ctx context.Context) (string, error) {
	s, err := e.c.liveSession(ctx)
	if err != nil {
		return "", err
	}
	path, err := s.encryption.viewerLinks().ObtainPath(ctx, s.room.self.Limits.ViewerLinkVersion)
	if err != nil {
		return "", s.encryption.explain(err)
	}
	return s.base.JoinPath("watch").String() + "/" + path, nil
}

// RevokeViewerLink returns when the meeting has keys that its viewer link, if it had one, does not
// open. It requires the host role.
func (e *Encryption) RevokeViewerLink(ctx context.Context) error {
	s, err := e.c.liveSession(ctx)
	if err != nil {
		return err
	}
	return s.encryption.explain(s.encryption.viewerLinks().Revoke(ctx))
}

// RemoveWithAudience is Remove with a decision about the viewer links, which the participant may have.
func (c *Client) RemoveWithAudience(ctx context.Context, participant string, audience wire.AudienceChoice) error {
	_, err := request[*wire.ModerateOK](ctx, c, &wire.Moderate{Action: wire.ActionRemove, Participant: participant, Audience: audience})
	return err
}

func (e *sessionEncryption) viewerLinks() e2ee.ViewerLinks {
	return e2ee.ViewerLinks{Session: e.group, Request: func(ctx context.Context, r wire.Request) error {
		_, err := e.session.link.request(ctx, r)
		return err
	}}
}
