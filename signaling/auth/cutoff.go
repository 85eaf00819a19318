package auth

import (
	"net/http"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/signaling/wire"
)

// cutOffHeader marks a refusal that a new token would overcome, if the site could get one.
const cutOffHeader = "Sotto-Cut-Off"

// listedDeviceCalls are the requests that the device list authorizes: those that start and join
// meetings. Recordings, streams, calendars and grants need a valid token.
var listedDeviceCalls = []string{
	"GET access", "GET address", "GET dial-in", "GET schedule", "POST codes", "POST meetings", "GET rooms/*",
	"POST meetings/*/token", "POST meetings/*/code", "GET meetings/*/encryption", "GET meetings/*/schedule",
}

func isOpenToListedDevices(r *http.Request) bool {
	segments := strings.Split(strings.TrimPrefix(r.URL.EscapedPath(), "/api/v1/"), "/")
	if len(segments) > 1 {
		segments[1] = "*"
	}
	return slices.Contains(listedDeviceCalls, r.Method+" "+strings.Join(segments, "/"))
}

func describeCutOff() wire.Error {
	return wire.Error{
		Code: wire.Unavailable, Message: "this site is cut off from the identity service, and cannot confirm your account for this request",
		Hint: "join as a guest, or try again when the link is back",
	}
}
