package issuer

// IsDisabled reports whether an account has recently been disabled or deleted. The follower knows
// that for as long as a token from before could be valid.
func (f *Follower) IsDisabled(user string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.roles[user].Disabled
}
