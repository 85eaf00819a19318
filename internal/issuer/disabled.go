package issuer

// IsDisabled reports whether an account has recently been disabled or deleted. The follower knows
// that for as long as a token from before could be valid.
func (f *Follower) IsDisabled(user string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.roles[user].Disabled
}

// ListDisabled returns the accounts for which IsDisabled holds, and a channel that signals to a single
// receiver when another one is announced.
func (f *Follower) ListDisabled() (users map[string]bool, announced <-chan struct{}) {
	users, announced = map[string]bool{}, f.disabled
	f.mu.Lock()
	defer f.mu.Unlock()
	for user, e := range f.roles {
		if e.Disabled {
			users[user] = true
		}
	}
	return users, announced
}
