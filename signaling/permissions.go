package signaling

import (
	"slices"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/apptoken"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// permitRequest refuses a request that an application's token does not allow. Media flows only after
// a request to the meeting's owner, so this also covers the edges of a cascade. A nil session has no
// limits. Config.allowsData covers data channels.
func permitRequest(s *apptoken.Session, request wire.Request) *wire.Error {
	if s == nil {
		return nil
	}
	switch r := request.(type) {
	case *wire.Join:
		return permitRequest(s, &wire.Publish{Publications: r.Publish})
	case *wire.Publish:
		for _, p := range r.Publications {
			if refusal := permitSources(s, sfu.Source(p.Source)); refusal != nil {
				return refusal
			}
		}
	case *wire.OwnCaptions:
		return permitSources(s, sfu.Microphone)
	case *wire.Subscribe, *wire.Captions:
		return requirePermission(s.Permissions.Subscribe, "subscribe")
	case *wire.Chat, *wire.ChatEdit, *wire.React, *wire.PollCreate, *wire.PollVote, *wire.WhiteboardWrite:
		return requirePermission(s.Permissions.Chat, "chat")
	case *wire.History, *wire.Archive, *wire.ChatDelete, *wire.PollList, *wire.PollEnd, *wire.WhiteboardRead:
		return requirePermission(s.Permissions.ReadChat, "readChat")
	case *wire.ViewerLink, *wire.Dial:
		return refuseOutsider()
	}
	return nil
}

// permitSources ignores empty sources, which stand for the unused m-sections of an offer.
func permitSources(s *apptoken.Session, sources ...sfu.Source) *wire.Error {
	for _, source := range sources {
		if s != nil && source != "" && !slices.Contains(s.Permissions.Publish, wire.Source(source)) {
			return refuseApplicationToken(wire.Forbidden, "the permission publish does not include "+string(source))
		}
	}
	return nil
}

func requirePermission(granted bool, name string) *wire.Error {
	if granted {
		return nil
	}
	return refuseApplicationToken(wire.Forbidden, "the permission "+name+" is missing")
}

func (p Principal) mayReadChat() bool {
	return p.application == nil || p.application.Permissions.ReadChat
}

func (p Principal) getSubject() string {
	if p.application == nil {
		return ""
	}
	return p.application.Subject
}
