package provisioning

import (
	"net/http"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/scim"
)

const (
	oktaIDPrefix = "00u"
	// reactivationWindow is how long a reactivated account may still turn out to be a leaver's.
	reactivationWindow = 24 * time.Hour
)

// leaverHistory is stored with a user's SCIM attributes. A provider that matches users by name sends a
// leaver's successor as an update, and may send the activation and the new ID separately, in either order.
type leaverHistory struct {
	Reactivated  time.Time `json:"reactivated,omitzero"`
	HasSuccessor bool      `json:"hasSuccessor,omitempty"`
}

func (u provisionedUser) hasImmutableID() bool {
	return isImmutableID(u.externalID, u.userName, u.account.Email)
}

// matchesID ignores case, except in Okta's IDs.
func (u provisionedUser) matchesID(externalID string) bool {
	return externalID == u.externalID || !strings.HasPrefix(externalID, oktaIDPrefix) && strings.EqualFold(externalID, u.externalID)
}

// replacesImmutableID reports whether externalID is another person's, or the same person's at another provider.
func replacesImmutableID(was provisionedUser, externalID string) bool {
	return externalID != "" && !was.matchesID(externalID) && was.hasImmutableID()
}

func refuseSuccessor(was provisionedUser) error {
	return problem.New(http.StatusConflict, "the account belongs to the person with externalId "+was.externalID,
		"for a successor, delete it in Sotto and send the user again; for the same person, send that externalId, or see \"Deleted users\" in the manual")
}

// userUpdate is what a SCIM update stores. A refused update stores the leaver, disabled.
type userUpdate struct {
	user    scim.User
	history leaverHistory
	refusal error
}

// planUpdate applies change to a user, unless it describes a successor. The ID of a user who has
// stayed active may change, as in a migration to another provider, but not within Okta.
func planUpdate(was provisionedUser, change func(*scim.User) error, now time.Time) (u userUpdate, err error) {
	if u.user, err = decodeSCIMUser(was); err != nil {
		return u, err
	}
	if err := core.DecodeJSON(was.attributes, &u.history); err != nil {
		return u, err
	}
	wasActive := u.user.Active
	mayHaveLeft := u.history.HasSuccessor ||
		was.hasImmutableID() && (!wasActive || was.account.State != core.Active || now.Sub(u.history.Reactivated) < reactivationWindow)
	if mayHaveLeft {
		u.user.ExternalID = "" // reveals whether the request states one
	}
	if err := change(&u.user); err != nil {
		return u, err
	}
	stated, activates := u.user.ExternalID, u.user.Active
	withinOkta := strings.HasPrefix(was.externalID, oktaIDPrefix) && strings.HasPrefix(stated, oktaIDPrefix)
	if was.matchesID(stated) || was.account.State == core.Active { // the provider or an administrator confirms the person
		u.history.HasSuccessor = false
	}
	if (mayHaveLeft || withinOkta) && replacesImmutableID(was, stated) || u.history.HasSuccessor && activates {
		if activates || !wasActive { // a deactivation succeeds
			u.refusal = refuseSuccessor(was)
		}
		u.user, err = decodeSCIMUser(was)
		u.user.Active, u.history.HasSuccessor = false, true
		return u, err
	}
	if mayHaveLeft && stated == "" {
		u.user.ExternalID = was.externalID
	}
	if activates && !wasActive {
		u.history.Reactivated = now
	}
	return u, nil
}
