package store

import (
	"context"
)

// Access holds the rules for peers that are not trunks. An address is an IPv4 address or an IPv6 /64,
// and each gateway counts by itself.
type Access struct {
	DirectRequireTLS  bool `json:"directRequireTls" doc:"Refuse callers without an account, and calls to SIP addresses, over UDP and TCP."`
	DirectRequireSRTP bool `json:"directRequireSrtp" doc:"Require SRTP of callers without an account, and in calls to SIP addresses."`

	AccountFailures int `json:"accountFailures" minimum:"1" maximum:"100" doc:"Wrong passwords after which an account is blocked at one address."`
	AddressFailures int `json:"addressFailures" minimum:"1" maximum:"1000" doc:"Other failures in 10 minutes after which an address is blocked, except for the accounts that have authenticated from it."`
	BlockMinutes    int `json:"blockMinutes" minimum:"1" maximum:"1440" doc:"Duration of the first block. It doubles with each further one, up to a day."`

	ConnectionsPerAddress int `json:"connectionsPerAddress" minimum:"1" maximum:"100000" doc:"TCP and TLS connections of one address, not counting those of registered phones."`
	Connections           int `json:"connections" minimum:"1" maximum:"100000" doc:"The same for all addresses."`
	MessagesPerSecond     int `json:"messagesPerSecond" minimum:"1" maximum:"100000" doc:"Messages and new connections of one address. Registered phones have a rate of their own."`
	MessageBurst          int `json:"messageBurst" minimum:"10" maximum:"100000" doc:"The burst above that rate. A phone that starts needs about four."`
}

// DefaultAccess returns the rules that apply until others are saved. They let 250 phones behind one address
// start at once.
func DefaultAccess() Access {
	return Access{
		DirectRequireTLS: true, DirectRequireSRTP: true,
		AccountFailures: 10, AddressFailures: 10, BlockMinutes: 5,
		ConnectionsPerAddress: 256, Connections: 2000, MessagesPerSecond: 20, MessageBurst: 1000,
	}
}

// Save replaces the store's rules. The admin API has checked their ranges.
func (a Access) Save(ctx context.Context, s *Store, checks ...Check) error {
	return s.changeSettings(ctx, func(tx *settingsTx, _ *Snapshot) error {
		return s.writeSetting(tx, kindAccess, kindAccess, a, passwords{})
	}, checks...)
}
