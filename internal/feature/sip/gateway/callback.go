package gateway

import (
	"sync"
	"time"
)

// callbackWindow is how long after an emergency call a PSAP callback (RFC 7090) is expected.
const callbackWindow = 24 * time.Hour

// emergencyCallers has the last caller who used each callback number.
type emergencyCallers struct {
	mu       sync.Mutex
	byNumber map[string]emergencyCaller
}

type emergencyCaller struct {
	callee
	at time.Time
}

func (e *emergencyCallers) remember(number string, caller callee) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.byNumber == nil {
		e.byNumber = map[string]emergencyCaller{}
	}
	e.byNumber[number] = emergencyCaller{caller, time.Now()}
}

func (e *emergencyCallers) find(number string) (callee, bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	caller, ok := e.byNumber[number]
	return caller.callee, ok && time.Since(caller.at) < callbackWindow
}

// findCallback returns the called number and its emergency caller, for a trunk's call to a gateway that serves
// only emergencies. Few carriers mark a callback, so any call to that number counts as one.
func (in *incoming) findCallback() (string, *callee) {
	if in.party.trunk == nil || in.g.calls.checkSettings() == nil {
		return "", nil
	}
	for _, called := range []string{in.Target.User, in.To.User, in.Diversion.User} {
		number := in.normalizeCalled(called)
		if caller, ok := in.g.board.emergencyCallers.find(number); ok {
			return number, &caller
		}
	}
	return "", nil
}

// ringEmergencyCaller rings the phone that has called, or all phones of a user of the dial pad. Without any,
// it rings those of the user who has the shared callback number.
func (d *dialing) ringEmergencyCaller(caller callee) (endpoint, *dialFailure) {
	d.isCallback = true
	branches, _ := d.listPhones(caller)
	if shared, ok := d.findCallee(d.settings.Calling.EmergencyCallback); ok && len(branches) == 0 {
		branches, _ = d.listPhones(shared)
	}
	leg, failure := d.fork(branchTimeout, branches)
	return endpoint{leg: leg}, failure
}
