package auth

// AllowsDialIn reports whether telephones may dial in. A caller has no account, and so is a guest.
func (a *Accounts) AllowsDialIn() bool { return a.guestsAllowed() }
