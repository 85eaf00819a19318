package ua

import (
	"bytes"
	"errors"
	"io"
	"mime"
	"mime/multipart"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
)

const sdpType = "application/sdp"

func mediaType(value string) string {
	name, _ := sipmsg.CutParams(value)
	return strings.ToLower(name)
}

// findSDP returns the session description in a body or among its top-level parts (RFC 5621), or
// nil. It reports false for a body that it does not understand and that is not optional.
func findSDP(m *sipmsg.Message) (sdp []byte, ok bool) {
	if len(bytes.TrimSpace(m.Body)) == 0 {
		return nil, true
	}
	if encoding := m.Get("Content-Encoding"); encoding != "" && !strings.EqualFold(encoding, "identity") {
		return nil, false
	}
	contentType := m.Get("Content-Type")
	if mediaType(contentType) == sdpType {
		return m.Body, true
	}
	if name, params, err := mime.ParseMediaType(contentType); err == nil && strings.HasPrefix(name, "multipart/") {
		parts := multipart.NewReader(bytes.NewReader(m.Body), params["boundary"])
		for {
			part, err := parts.NextRawPart()
			if err != nil {
				return nil, errors.Is(err, io.EOF) && errors.Unwrap(err) == nil // a wrapped EOF means a truncated body
			}
			if mediaType(part.Header.Get("Content-Type")) == sdpType {
				sdp, err := io.ReadAll(part)
				if !bytes.HasSuffix(sdp, []byte("\n")) {
					sdp = append(sdp, "\r\n"...) // the boundary took the last line break
				}
				return sdp, err == nil
			}
		}
	}
	_, disposition := sipmsg.CutParams(m.Get("Content-Disposition"))
	return nil, strings.EqualFold(disposition.Get("handling"), "optional")
}

// readOffer returns the offer of an INVITE or UPDATE, if any. It refuses the request and reports
// false if the body or the Accept header rules out SDP.
func readOffer(tx *serverTx) (offer []byte, ok bool) {
	offer, ok = findSDP(tx.req)
	if !ok {
		tx.refuse(415, "unsupported body", newField("Accept", sdpType+", multipart/mixed"), newField("Accept-Encoding", "identity"))
		return nil, false
	}
	accepted := tx.req.List("Accept")
	if len(accepted) > 0 && !slices.ContainsFunc(accepted, func(value string) bool {
		return slices.Contains([]string{sdpType, "application/*", "*/*"}, mediaType(value))
	}) {
		tx.refuse(406, "the Accept header excludes SDP")
		return nil, false
	}
	return offer, true
}

// parseDigit returns the key in the body of an INFO request. Signal is a key or an event code of
// RFC 4733 §3.2.
func parseDigit(contentType string, body []byte) (key byte, ok bool) {
	const keys = "0123456789*#ABCD"
	signal := string(body)
	if contentType == "application/dtmf-relay" {
		signal = ""
		for line := range strings.Lines(string(body)) {
			if name, value, _ := strings.Cut(line, "="); strings.EqualFold(strings.TrimSpace(name), "Signal") {
				signal = value
			}
		}
	}
	signal = strings.ToUpper(strings.TrimSpace(signal))
	if code, ok := sipmsg.ParseNumber(signal); ok && code < len(keys) {
		return keys[code], true
	}
	if len(signal) == 1 && strings.Contains(keys, signal) {
		return signal[0], true
	}
	return 0, false
}
