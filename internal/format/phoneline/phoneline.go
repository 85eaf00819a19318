// Package phoneline defines what SIP gateways and messaging exchange so that a user's web clients
// act as telephones. Messaging implements [Clients], and the link to the gateways [Directory].
package phoneline

import (
	"context"
	"errors"
)

// TargetPrefix, followed by the ID of a call, is what a web client dials to place or answer that call.
const TargetPrefix = "line:"

// States of a call.
const (
	Ringing  = "ringing"
	Answered = "answered"
	Missed   = "missed"
	Declined = "declined"
	Dialing  = "dialing" // an outgoing call that no gateway has been asked for
	Placed   = "placed"
)

// ErrNoCall means that the user has no such call to place or answer.
var ErrNoCall = errors.New("phoneline: the call is unknown, over or taken")

// Line is a user's telephone line. The zero value means that the user has none.
type Line struct {
	Extension string `json:"extension,omitempty"`
	Number    string `json:"number,omitempty" doc:"Public number in E.164 format."`
	Emergency bool   `json:"emergency,omitempty" doc:"Emergency calls have a trunk."`

	EmergencyPattern string `json:"emergencyPattern,omitempty" doc:"Regular expression that matches the emergency numbers."`
	EmergencyPass    string `json:"emergencyPass,omitempty" doc:"Lets this device call emergency numbers while the database is unavailable."`
}

// Party is the other end of a call.
type Party struct {
	Number   string `json:"number,omitempty" doc:"Empty if it is withheld."`
	Name     string `json:"name,omitempty"`
	Verified bool   `json:"verified,omitempty" doc:"The caller is a signed-in user or an authenticated phone account."`
}

// Ring is a gateway's report of a call to a user. The gateway repeats it while the call rings.
type Ring struct {
	ID     string `json:"id"`
	User   string `json:"user"`
	From   Party  `json:"from"`
	Caller string `json:"caller,omitempty"` // the ID of the calling user, if any
	State  string `json:"state"`            // Ringing, Answered, Missed or Declined

	// CallerLeg is the Leg.ID of a call from the dial pad. Its entry in the caller's history gets CalledName.
	CallerLeg  string `json:"callerLeg,omitempty"`
	CalledName string `json:"calledName,omitempty"`
}

// Leg asks a gateway to connect a web client to a call.
type Leg struct {
	ID     string `json:"id"`
	Number string `json:"number,omitempty"` // to call; empty answers the Ring with the ID
	// Beside is the ID of a call whose gateway must carry this one, so that it can join the two.
	Beside string `json:"beside,omitempty"`
}

// Contact names the users of a call by their IDs.
type Contact struct {
	User   string `json:"user"`
	Caller string `json:"caller"`
}

// Verdict is the result of the contact rules for a Contact.
type Verdict struct {
	Separated bool `json:"separated,omitempty"`
	HasRules  bool `json:"hasRules,omitempty"` // the organization has any
}

// Clients reaches the web clients of users.
type Clients interface {
	// CheckContact applies the contact rules of the called user's organization.
	CheckContact(ctx context.Context, c Contact) (Verdict, error)
	// IsReachable reports whether a call would ring an open page or cause a push notification.
	IsReachable(ctx context.Context, user string) (bool, error)
	// ReportRing starts, renews or ends a ring, and returns the state of the call.
	ReportRing(ctx context.Context, r Ring) (string, error)
	// ClaimLeg gives a call to the first of a user's clients that asks. Others get ErrNoCall.
	ClaimLeg(ctx context.Context, user, domain, id string) (Leg, error)
}

// PassIssuer is a Directory that issues Line.EmergencyPass.
type PassIssuer interface {
	Directory
	IssueEmergencyPass(user, device string) string
}

// Directory knows the lines of users.
type Directory interface {
	FindLine(ctx context.Context, user string) (Line, error)
}
