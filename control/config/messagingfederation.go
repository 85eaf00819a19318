package config

// MessagingFederation holds the keys of the [messaging] table about other installations.
type MessagingFederation struct {
	Federation bool `toml:"federation" doc:"Share spaces with the installations in kms.peers, and let their users look up ours by a whole email address. The organization's contact policy must also allow each of them."`
}

// validateFederation checks the keys of other tables that federated messaging depends on.
func (c Config) validateFederation(wrong func(key, format string, args ...any)) {
	if c.Messaging.Federation && len(c.KMS.Peers) > 0 && c.KMS.Domain != c.Identity.Domain {
		wrong("messaging.federation", "kms.domain and identity.domain must be the same")
	}
}
