package wire

import "encoding/json"

// ViewerRequests returns one value of each request that a viewer can send on its feed
// (docs/reference/whip.md#the-viewers-feed). The reply to a request X has the type XOK.
func ViewerRequests() []Request {
	return []Request{
		&Ask{},
		// viewer requests
	}
}

// ViewerReplies returns one value of each reply to a viewer.
func ViewerReplies() []Reply {
	return []Reply{
		&AskOK{},
		// viewer replies
	}
}

// ViewerEvents returns one value of each event of a viewer's feed.
func ViewerEvents() []Event {
	return []Event{
		&ViewerSnapshot{}, &ViewerCaption{}, &ViewerLanguages{},
		&ViewerQuestions{}, &ViewerPublished{},
		&StageInvitation{}, &ViewerRejoin{},
	}
}

// ViewerSnapshot tells a viewer to discard the state of its feed. The events that follow describe the present state.
type ViewerSnapshot struct {
	// ID of the viewer, which lasts as long as its WHEP session.
	Viewer string `json:"viewer"`
}

// Kind implements Event.
func (*ViewerSnapshot) Kind() string { return "snapshot" }

func (*ViewerSnapshot) event() {}

// ViewerRejoin gives a viewer its rejoin token, which replaces any earlier one.
type ViewerRejoin struct {
	// For the header Sotto-Rejoin of the viewer's next WHEP offer.
	Token string `json:"token"`
}

// Kind implements Event.
func (*ViewerRejoin) Kind() string { return "rejoin" }

func (*ViewerRejoin) event() {}

// DecodeViewerRequest decodes and validates the body of a viewer's request.
func DecodeViewerRequest(text []byte) (Request, *Error) {
	var head struct {
		Type string `json:"type"`
	}
	if json.Unmarshal(text, &head) != nil {
		return nil, refuse(BadRequest, "the body is not a JSON object with a type", "")
	}
	for _, q := range ViewerRequests() {
		if q.Kind() == head.Type {
			return q, DecodeBody(text, q)
		}
	}
	return nil, refuse(BadRequest, "unknown type "+quote(head.Type), "see the list of a viewer's requests")
}

// EncodeViewerReply encodes the reply to a viewer's request.
func EncodeViewerReply(r Reply) ([]byte, error) {
	text, err := tagged(r.Kind(), r)
	if err != nil {
		return nil, err
	}
	return Body{text}.AppendObject(nil), nil
}

// AppendObject appends the event to dst as a JSON object without a seq.
func (b Body) AppendObject(dst []byte) []byte { return append(append(dst, '{'), b.text[1:]...) }
