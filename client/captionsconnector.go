package client

import (
	"context"
	"errors"

	"github.com/sotto-edge/sotto/client/internal/e2ee"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// StartCaptioner brings a captions connector into the meeting, which transcribes speech in a language
// until a host removes it. It requires the host role. With end-to-end encryption, the call also
// consents to giving the meeting's keys to that connector.
func (c *Client) StartCaptioner(ctx context.Context, language string) error {
	s, err := c.liveSession(ctx)
	if err != nil {
		return err
	}
	start := &wire.CaptionerStart{Language: language, Admission: id.New("")}
	consent := e2ee.NameAdmission(wire.ConnectorCaptions, start.Admission)
	s.allowTelephones(e2ee.AdmitConsentLifetime, consent)
	if _, err = requestOn[*wire.CaptionerStartOK](ctx, s, start); err != nil {
		s.allowTelephones(0, consent)
	}
	return err
}

// captionSession implements connectorauth.CaptionSession.
type captionSession struct{ session *session }

func (c captionSession) SendCaption(ctx context.Context, caption wire.Caption, encrypted bool) (err error) {
	var request wire.Request = &caption
	if e := c.session.encryption; e != nil {
		if request, err = e.group.Seal(ctx, request); err != nil {
			return e.explain(err)
		}
		if sealed, ok := request.(*wire.Caption); !ok || (sealed.Sealed != "") != encrypted || e.group.Status().Restarts > 0 {
			return errors.New("client: the caption would not have the protection of its audio")
		}
	}
	_, err = c.session.link.request(ctx, request)
	return err
}

func (c captionSession) ReportRecognizer(ctx context.Context, state string) error {
	_, err := requestOn[*wire.CaptionerReportOK](ctx, c.session, &wire.CaptionerReport{Recognizer: state})
	return err
}
