package calendarsync

import (
	"errors"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content"
	"github.com/sotto-edge/sotto/feature/messaging/content/caldav"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
)

// The states of a connection.
const (
	stateOK           = "ok"
	stateUnauthorized = "unauthorized"
	stateNoBasicAuth  = "no-basic-auth"
	stateNoCalendar   = "no-calendar"
	stateTooLarge     = "too-large"
	stateReconnect    = "reconnect"
	stateRateLimited  = "rate-limited"
	stateUnavailable  = "unavailable"
)

// The reasons why an event is not synchronized.
const (
	reasonUnreadable   = "unreadable"
	reasonNotOrganizer = "not-organizer"
	reasonForbidden    = "forbidden"
	reasonLimit        = "limit"
	reasonRefused      = "refused"
)

const (
	maxNotices    = 20
	maxTitleRunes = 200
)

var errReconnect = errors.New("calendarsync: the connection is not valid for this account and server")

// report is what the connector tells a user, and remembers for itself. The appliance stores it encrypted.
type report struct {
	Connection string   `json:"connection"` // the ID of the connection that State describes
	State      string   `json:"state"`
	Notices    []notice `json:"notices,omitempty"`
	// Written has the meetings in Calendar, by UID. It tells an edit in Sotto from one by the user.
	Calendar string             `json:"calendar"`
	Written  map[string]version `json:"written,omitempty"`
}

type notice struct {
	Title  string `json:"title"`
	Reason string `json:"reason"`
}

func describeState(err error) string {
	switch {
	case err == nil:
		return stateOK
	case errors.Is(err, caldav.ErrUnauthorized):
		return stateUnauthorized
	case errors.Is(err, caldav.ErrNoBasicAuth):
		return stateNoBasicAuth
	case errors.Is(err, caldav.ErrNotFound), errors.Is(err, caldav.ErrRefused):
		return stateNoCalendar
	case errors.Is(err, caldav.ErrTooLarge):
		return stateTooLarge
	case errors.Is(err, errReconnect), errors.Is(err, content.ErrUnreadable), contentlink.HasCode(err, wire.CodeAccountGone):
		return stateReconnect
	}
	return stateUnavailable
}

func (r *report) addNotice(title, reason string) {
	if len(r.Notices) < maxNotices {
		r.Notices = append(r.Notices, notice{shortenTitle(title), reason})
	}
}

func shortenTitle(title string) string {
	runes := []rune(title)
	return string(runes[:min(len(runes), maxTitleRunes)])
}
