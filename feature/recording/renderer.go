package recording

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/connectorauth"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/recording/library"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const (
	callTimeout  = 10 * time.Second
	maxNameRunes = 64
)

// Renderer implements library.Renderer with the connectors of a Hub.
type Renderer struct {
	Hub     *Hub
	DialKMS connectorauth.Dialer
}

func (r Renderer) newCaller(e *endpoint) *caller { return &caller{endpoint: e, dialKMS: r.DialKMS} }

// Render has a connector that can open the file key make the video.
func (r Renderer) Render(ctx context.Context, job library.Job, video io.Writer) (notes []string, err error) {
	err = fmt.Errorf("%w: %w", library.ErrRendererUnavailable, errNoConnector)
	var refusal error // of a connector that has the key
	for e := range r.Hub.listConnectors(ctx, nil) {
		sealed, ok := job.ConnectorKeys[e.key]
		if !ok {
			err = library.ErrNoConnectorKey
			continue
		}
		c := r.newCaller(e)
		callCtx, cancel := context.WithTimeout(ctx, callTimeout)
		_, failure := c.begin(callCtx, request{Render: &sealedFileKey{Recording: job.ID, Room: job.Room, Sealed: sealed}})
		cancel()
		if failure == nil {
			defer c.conn.close()
			return r.exchangeFiles(ctx, c.conn, job, video)
		}
		if !errors.Is(refusal, library.ErrRendererUnavailable) { // which is worth waiting for
			refusal = r.classifyFailure(failure)
		}
	}
	if refusal != nil {
		return nil, refusal
	}
	return nil, err
}

// classifyFailure converts the error of a call to what the library acts on.
func (r Renderer) classifyFailure(err error) error {
	_, reported := errors.AsType[*connectorError](err)
	switch {
	case r.Hub.countRejection(err):
		return fmt.Errorf("%w: %w", library.ErrBadKey, err)
	case !reported || errors.Is(err, errBusy):
		return fmt.Errorf("%w: %w", library.ErrRendererUnavailable, err)
	}
	return err
}

// exchangeFiles sends the ciphertext and receives the video. It listens all along, because the
// connector may fail before it has all files.
func (r Renderer) exchangeFiles(ctx context.Context, c *conn, job library.Job, video io.Writer) ([]string, error) {
	ctx, fail := context.WithCancelCause(ctx)
	frames, sent := c.openTunnel().frames, make(chan struct{})
	defer func() {
		fail(nil)
		<-sent
	}()
	go func() {
		defer close(sent)
		if err := sendParts(ctx, c, job); err != nil && !errors.Is(err, errConnectionLost) {
			fail(err)
		}
	}()
	var result response
	err := c.receiveAfter(ctx, frames, func(chunk []byte) error {
		_, err := video.Write(chunk)
		if err != nil {
			fail(err)
		}
		return err
	}, &result)
	if cause := context.Cause(ctx); cause != nil {
		return nil, cause
	}
	if err == nil {
		err = result.err()
	}
	if err == nil && result.Video == nil {
		err = &connectorError{text: "the connector sent no video"}
	}
	if err != nil {
		return nil, r.classifyFailure(err)
	}
	return result.Video.listNotes(), nil
}

var errConnectionLost = errors.New("the connection to the connector was lost")

// lossMarker tells the errors of the connection from those of the files.
type lossMarker struct{ io.Writer }

func (w lossMarker) Write(p []byte) (int, error) {
	n, err := w.Writer.Write(p)
	if err != nil {
		err = errConnectionLost
	}
	return n, err
}

func sendParts(ctx context.Context, c *conn, job library.Job) error {
	for i, part := range job.Parts {
		if err := job.ReadFiles(ctx, part, func(name string, size int64, content io.Reader) error {
			if name != "manifest.json" && name != mediaKeysFile && !strings.HasSuffix(name, ".rtp") {
				return nil
			}
			if c.send(ctx, request{File: &spooledFile{Part: i, Name: name, Size: size}}) != nil {
				return errConnectionLost
			}
			_, err := io.CopyN(lossMarker{chunkWriter{ctx, c}}, content, size)
			return err
		}); err != nil {
			return fmt.Errorf("read part %s: %w", part, err)
		}
	}
	if c.send(ctx, request{}) != nil {
		return errConnectionLost
	}
	return nil
}

func (v *videoReport) listNotes() (notes []string) {
	for _, name := range v.Missing[:min(len(v.Missing), maxMissingNames)] {
		notes = append(notes, fmt.Sprintf("%s:%.*s", library.NoteMissingMedia, maxNameRunes, name))
	}
	if v.NoLabels {
		notes = append(notes, library.NoteNoNames)
	}
	return slices.Compact(notes)
}

// OfferKey returns the certified encryption key of any approved connector.
func (r Renderer) OfferKey(ctx context.Context, id, room string) (library.KeyOffer, error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for e := range r.Hub.listConnectors(ctx, nil) {
		c, participant := r.newCaller(e), e.newParticipant()
		if answer, err := c.begin(ctx, request{Offer: &sealedFileKey{Recording: id, Room: room, Participant: participant}}); err == nil {
			c.conn.close()
			return library.KeyOffer{Participant: participant, Proof: answer.Proof}, nil
		}
	}
	return library.KeyOffer{}, &admin.UnavailableError{Reason: "no approved recording connector responds", RetryAfter: callTimeout}
}

// AcceptKey passes on a file key that is sealed to an offer, and returns it as the connector has
// sealed it for itself.
func (r Renderer) AcceptKey(ctx context.Context, id, room, participant string, sealed []byte) (connector string, stored []byte, _ error) {
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	for e := range r.Hub.listConnectors(ctx, nil) {
		if !e.mayUse(participant) {
			continue
		}
		c := r.newCaller(e)
		answer, err := c.begin(ctx, request{Accept: &sealedFileKey{Recording: id, Room: room, Participant: participant, Sealed: sealed}})
		if err == nil {
			c.conn.close()
			return e.key, answer.FileKey, nil
		}
		if r.Hub.countRejection(err) {
			return "", nil, &wire.Error{Code: wire.BadRequest, Message: "the recording connector could not decrypt the file key"}
		}
	}
	return "", nil, &admin.UnavailableError{Reason: "the offer has expired, or its connector does not respond", RetryAfter: time.Second}
}
