package provisioning

import (
	"net/http"
	"strings"

	"github.com/sotto-edge/sotto/control/problem"
	"github.com/sotto-edge/sotto/internal/feature/identity/core"
	"github.com/sotto-edge/sotto/internal/feature/identity/scim"
	"github.com/sotto-edge/sotto/internal/store"
)

const oktaIDPrefix = "00u"

// checkSamePerson refuses an update that replaces a user with a successor. A source that matches users
// by name sends one when a leaver's address is reused. An active user's ID may change, as in a migration
// to another provider, except within Okta, which may activate the leaver first.
func checkSamePerson(was provisionedUser, externalID string, names ...string) error {
	if externalID == was.externalID || !isImmutableID(was.externalID, was.userName, was.account.Email) || !isImmutableID(externalID, names...) {
		return nil
	}
	withinOkta := strings.HasPrefix(was.externalID, oktaIDPrefix) && strings.HasPrefix(externalID, oktaIDPrefix)
	if !withinOkta && (was.account.State == core.Active || strings.EqualFold(externalID, was.externalID)) {
		return nil
	}
	return problem.New(http.StatusConflict, "the account belongs to the person with externalId "+was.externalID,
		"delete it in Sotto and send the user again, or detach it if this is the same person")
}

// disableLeaver handles an update that describes another person. The provider may have activated
// the leaver's account for that person in an earlier request.
func (c scimUsers) disableLeaver(tx *store.Tx, p *provisioner, was provisionedUser) (scim.User, error) {
	user, err := decodeSCIMUser(was)
	if err != nil {
		return user, err
	}
	user.Active = false
	return c.put(tx, p, was, user)
}
