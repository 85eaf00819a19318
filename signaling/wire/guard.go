package wire

import "encoding/json"

// Guard is what the hosts of a guarded room have allowed in its meeting. Each of these makes the
// meeting fall back to hop-by-hop encryption while it is connected.
type Guard struct {
	// WHIP publishers without end-to-end encryption.
	Publishers bool `json:"publishers"`
	// WHEP viewers and live streams without end-to-end encryption.
	Viewers bool `json:"viewers"`
}

// SetGuard allows or refuses further unencrypted publishers and viewers in a guarded room, until the
// meeting ends. Those that are connected stay. Hosts only.
type SetGuard struct {
	Guard Guard `json:"guard"`
}

// SetGuardOK confirms the request.
type SetGuardOK struct{}

// GuardChanged reports what the hosts have allowed, or that the room has become guarded.
type GuardChanged struct {
	Guard Guard `json:"guard"`
	// Participant id of the host who changed it; "" if none did.
	By string `json:"by"`
}

// Kind implements Request.
func (*SetGuard) Kind() string { return "guard" }

// Kind implements Reply.
func (*SetGuardOK) Kind() string { return "guard.ok" }

// Kind implements Event.
func (*GuardChanged) Kind() string { return "guard" }

func (*SetGuardOK) reply()   {}
func (*GuardChanged) event() {}

// MarshalJSON encodes Unguarded as "guarded": false.
func (q MeetingRequest) MarshalJSON() ([]byte, error) {
	type plain MeetingRequest
	return json.Marshal(struct {
		plain
		Guarded *bool `json:"guarded,omitempty"`
	}{plain(q), encodeGuarded(q.Guarded, q.Unguarded)})
}

// MarshalJSON encodes Unguarded as "guarded": false.
func (q ScheduleRequest) MarshalJSON() ([]byte, error) {
	type plain ScheduleRequest
	return json.Marshal(struct {
		plain
		Guarded *bool `json:"guarded,omitempty"`
	}{plain(q), encodeGuarded(q.Guarded, q.Unguarded)})
}

// encodeGuarded returns nil for a request that leaves the choice to the server. Guarded prevails.
func encodeGuarded(guarded, unguarded bool) *bool {
	if guarded || unguarded {
		return &guarded
	}
	return nil
}
