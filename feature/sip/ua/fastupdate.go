package ua

import (
	"context"
	"encoding/xml"
	"errors"
	"io"
	"strings"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

const (
	mediaControlType = "application/media_control+xml"
	fastUpdateBody   = `<?xml version="1.0" encoding="utf-8"?>` + "\r\n" +
		"<media_control><vc_primitive><to_encoder><picture_fast_update/></to_encoder></vc_primitive></media_control>\r\n"
)

// MediaControl exchanges a call's requests for video key frames by INFO (RFC 5168).
type MediaControl struct{ Call *Call }

// KeyFrameRequests signals the peer's requests.
func (m MediaControl) KeyFrameRequests() <-chan struct{} { return m.Call.fastUpdates }

// RequestKeyFrame waits for the response. The error matches errors.ErrUnsupported if the peer does not
// implement the request. A failure does not end the call.
func (m MediaControl) RequestKeyFrame(ctx context.Context) error {
	_, err := m.Call.dialog.send(ctx, "INFO", func(req *sipmsg.Message) {
		req.Add("Content-Type", mediaControlType)
		req.Body = []byte(fastUpdateBody)
	})
	switch statusOf(err) {
	case 405, 415, 469, 501:
		return errors.Join(errors.ErrUnsupported, err)
	}
	return err
}

func (m MediaControl) handleInfo(tx *serverTx) {
	var body struct {
		XMLName xml.Name   `xml:"media_control"`
		Updates []struct{} `xml:"vc_primitive>to_encoder>picture_fast_update"`
	}
	decoder := xml.NewDecoder(strings.NewReader(string(tx.req.Body)))
	decoder.CharsetReader = func(_ string, r io.Reader) (io.Reader, error) { return r, nil } // the names are ASCII
	if decoder.Decode(&body) != nil {
		tx.refuse(400, "invalid media control body")
		return
	}
	if len(body.Updates) > 0 {
		select {
		case m.Call.fastUpdates <- struct{}{}:
		default:
		}
	}
	tx.respond(200)
}
