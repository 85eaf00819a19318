package gateway

// findCallback returns the called number and its emergency caller, for a trunk's call to a gateway that serves
// only emergencies. Few carriers mark a callback, so any call to that number counts as one.
func (in *incoming) findCallback() (string, *callee) {
	if in.party.trunk == nil || in.g.calls.checkSettings() == nil {
		return "", nil
	}
	for _, called := range []string{in.Target.User, in.To.User, in.Diversion.User} {
		number := in.normalizeCalled(called)
		if caller, ok := in.g.cfg.Store.Fallback.EmergencyCallers.Find(number); ok {
			return number, &callee{callerID{Number: caller.Number, Name: caller.Name, User: caller.User, Verified: true}, caller.Account}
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
