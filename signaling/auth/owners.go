package auth

import (
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/signaling/ownerlink"
)

// IsLeaver reports, from memory, whether an account is disabled or deleted.
func (a *Accounts) IsLeaver(account string) bool { return !a.GetStatuses().Account(account).IsActive() }

// GetStatuses returns the identity service's list of ended accounts.
func (a *Accounts) GetStatuses() *issuer.Statuses { return a.issuer.Statuses() }

// AttachOwners sets Owners. signaling.New calls it.
func (a *Accounts) AttachOwners(o ownerlink.Owners) { a.Owners = o }

// GetSpaces returns the field Spaces.
func (a *Accounts) GetSpaces() ownerlink.Spaces { return a.Spaces }
