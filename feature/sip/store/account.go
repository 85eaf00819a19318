package store

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"unicode/utf8"
)

// SRTPPreferred is a value of Account.SRTP, besides SRTPOptional and SRTPRequired.
const SRTPPreferred = "preferred"

// States of a user, as the identity service names them. Any other one suspends the user's accounts.
const (
	UserActive = "active"
	UserGone   = "gone" // deleted permanently
)

// Account is a desk phone or room system that registers with the gateway.
type Account struct {
	Username    string `json:"username,omitempty"`
	Password    string `json:"password,omitempty" writeOnly:"true" doc:"At least 12 characters. Never returned. Omit it to keep the stored one."`
	DisplayName string `json:"displayName,omitempty" doc:"Name in the participant list."`
	Language    string `json:"language,omitempty" enum:"en,ja" doc:"Language of the prompts."`
	AllowMD5    bool   `json:"allowMd5,omitempty" doc:"Challenge with MD5 instead of SHA-256."`
	Disabled    bool   `json:"disabled,omitempty"`

	RequireTLS *bool  `json:"requireTls,omitempty" doc:"Refuse registrations and calls over UDP and TCP. Default: the stored value, or true."`
	SRTP       string `json:"srtp,omitempty" enum:"optional,preferred,required" doc:"With preferred, a call to a phone on TLS offers RTP/SAVP first. Default: the stored value, or required."`
	MaxCalls   int    `json:"maxCalls,omitempty" doc:"Concurrent calls per gateway. 0 is unlimited."`
	Video      bool   `json:"video,omitempty" doc:"Offer and accept video in meetings."`

	User      string `json:"user,omitempty" doc:"ID of the user of the identity service with whom the account ends. A user can have several accounts."`
	UserState string `json:"userState,omitempty" readOnly:"true" doc:"active, or why the account is suspended: disabled, deleted or unknown. Ignored in a request."`
}

// SelectEditable returns the account without its user's state, for its ETag.
func (a Account) SelectEditable() any {
	a.UserState = ""
	return a
}

// IsEnabled reports whether the account is neither disabled nor suspended with its user.
func (a Account) IsEnabled() bool { return !a.Disabled && (a.User == "" || a.UserState == UserActive) }

// RequiresTLS reports whether the account is refused over UDP and TCP. Release 1.2.0 stored only true.
func (a Account) RequiresTLS() bool { return a.RequireTLS != nil && *a.RequireTLS }

// Account returns the enabled account with the given user name.
func (s *Snapshot) Account(username string) (Account, bool) {
	if a, ok := s.FindAccount(username); ok && a.IsEnabled() {
		return a, true
	}
	return Account{}, false
}

// FindAccount is Account for an account in any state.
func (s *Snapshot) FindAccount(username string) (Account, bool) {
	i, ok := slices.BinarySearchFunc(s.Accounts, username, func(a Account, name string) int {
		return strings.Compare(a.Username, name)
	})
	if !ok {
		return Account{}, false
	}
	return s.Accounts[i], true
}

// PutAccount creates or replaces a registrar account. An empty Password, RequireTLS or SRTP keeps the
// stored one, and a new account requires TLS and SRTP. UserState is taken only with a new User.
func (s *Store) PutAccount(ctx context.Context, account Account, checks ...Check) error {
	return s.changeSettings(ctx, func(tx *settingsTx, current *Snapshot) error {
		a := account
		stored, exists := current.FindAccount(a.Username)
		if !exists && len(current.Accounts) >= maxEntries {
			return conflictf("there are already %d accounts", maxEntries)
		}
		a.Password, a.SRTP = cmp.Or(a.Password, stored.Password), cmp.Or(a.SRTP, stored.SRTP, SRTPRequired)
		a.RequireTLS = cmp.Or(a.RequireTLS, new(!exists || stored.RequiresTLS()))
		if a.User == stored.User {
			a.UserState = stored.UserState
		}
		if err := validateAccount(a, current); err != nil {
			return err
		}
		return a.write(s, tx)
	}, checks...)
}

// UserStates holds the states of users, by ID.
type UserStates map[string]string

// Save stores the states in the users' accounts and extensions, and deletes those of users that are gone.
func (states UserStates) Save(ctx context.Context, s *Store) error {
	return s.changeSettings(ctx, func(tx *settingsTx, current *Snapshot) (err error) {
		for _, a := range current.Accounts {
			switch state := states[a.User]; {
			case a.User == "" || state == "" || state == a.UserState:
			case state == UserGone:
				err = removeSetting(tx, kindAccount, a.Username)
			default:
				a.UserState = cleanText(state)
				err = a.write(s, tx)
			}
			if err != nil {
				return err
			}
		}
		return states.saveExtensions(s, tx, current)
	})
}

func (a Account) write(s *Store, tx *settingsTx) error {
	secret := passwords{Password: a.Password}
	a.Password = ""
	return s.writeSetting(tx, kindAccount, a.Username, a, secret)
}

func validateAccount(a Account, current *Snapshot) error {
	var p problems
	p.require(consistsOf(a.Username, userChars, maxNameBytes) && a.Username[0] != '.', "username must be 1 to %d letters, digits or .-_+~", maxNameBytes)
	p.require(utf8.RuneCountInString(a.Password) >= minPasswordChars, "password must have at least %d characters", minPasswordChars)
	p.requireText("password", a.Password)
	p.requireText("displayName", a.DisplayName)
	p.requireOneOf("language", a.Language, "en", "ja")
	p.requireOneOf("srtp", a.SRTP, SRTPOptional, SRTPPreferred, SRTPRequired)
	p.require(a.MaxCalls >= 0, "maxCalls must not be negative")
	if err := p.err(); err != nil {
		return err
	}
	for _, t := range current.Trunks {
		if t.InboundUsername == a.Username {
			return conflictf("trunk %q has the inboundUsername %q", t.Name, a.Username)
		}
	}
	return current.checkExtensions(func(e Extension) error { return e.checkAccount(a) })
}
