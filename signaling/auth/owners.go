package auth

import (
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/signaling"
)

// IsLeaver reports, from memory, whether an account is disabled or deleted.
func (a *Accounts) IsLeaver(account string) bool { return !a.GetStatuses().Account(account).IsActive() }

// GetStatuses returns the identity service's list of ended accounts.
func (a *Accounts) GetStatuses() *issuer.Statuses { return a.issuer.Statuses() }

// GetSpaces returns the field Spaces.
func (a *Accounts) GetSpaces() signaling.Spaces { return a.Spaces }
