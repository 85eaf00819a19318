package signaling

import (
	"slices"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// callerVideo is the last report of a telephone's gateway, or nil. A report is never modified.
type callerVideo struct{ report *wire.CallerVideo }

// videoReport is one telephone.video request.
type videoReport struct {
	wire.CallerVideo
	caller *Session
}

func (r videoReport) execute() (wire.Reply, *wire.Error) {
	if p := r.caller.currentPrincipal(); !p.telephone.is || p.isStreaming() {
		return nil, refuse(wire.Forbidden, "only a telephone can report its video", "")
	}
	if r.MaxPixels < 0 || r.MaxBitrate < 0 || slices.ContainsFunc(r.Codecs, func(c string) bool { return c != "vp8" && c != "h264" }) {
		return nil, refuse(wire.BadRequest, "field video: want the codecs vp8 or h264, and limits that are not negative", "")
	}
	if refusal := r.caller.limitRoomEvents(); refusal != nil {
		return nil, refusal
	}
	var video callerVideo
	if len(r.Codecs) > 0 || r.Problem != "" {
		video.report = new(r.CallerVideo)
	}
	r.caller.update(func() bool {
		r.caller.media.video = video
		return true
	})
	return &wire.TelephoneVideoOK{}, nil
}

var callerVideoFields = []checkpointField{
	declareSessionField("caller-video ", omitZero(asJSON[*wire.CallerVideo]()), func(s *Session) **wire.CallerVideo { return &s.media.video.report }),
}
