package providers

import (
	"slices"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/control/policy"
	"github.com/sotto-edge/sotto/feature/identity/core"
	"github.com/sotto-edge/sotto/feature/identity/groups"
	"github.com/sotto-edge/sotto/feature/identity/presets"
	"github.com/sotto-edge/sotto/feature/identity/sso"
	"github.com/sotto-edge/sotto/internal/storage/store"
)

var deleteCounter = core.Domain.Query(`DELETE FROM id_counter WHERE name = ?`)

// nameGroupsCounter names the count of ID tokens with groups since UserInfo last had any, or since
// the groups claim or its source was last changed.
func nameGroupsCounter(provider string) string { return "token groups " + provider }

func forgetGroupSource(tx *store.Tx, provider string) error {
	_, err := tx.Exec(deleteCounter, nameGroupsCounter(provider))
	return err
}

// resolveGroupSource remembers where a provider sends groups. If that is the ID token, then a token
// without any means that the user has none, whatever UserInfo answers.
func resolveGroupSource(tx *store.Tx, provider string, u *sso.User) (err error) {
	switch u.GroupSource {
	case sso.GroupsFromToken:
		_, err = core.IncrementCounter(tx, nameGroupsCounter(provider))
	case sso.GroupsFromUserInfo:
		err = forgetGroupSource(tx, provider)
	case sso.GroupsUnknown:
		var tokens int64
		if tokens, err = core.ReadCounter(tx, nameGroupsCounter(provider)); tokens > 0 {
			u.GroupSource = sso.GroupsFromToken
		}
	}
	return err
}

// checkAllowedGroups refuses a user who is not known to be in an allowed group.
func checkAllowedGroups(allowed []string, u sso.User, e core.Entry) error {
	switch {
	case len(allowed) == 0, slices.ContainsFunc(allowed, func(group string) bool { return slices.Contains(u.Groups, group) }):
		return nil
	case u.GroupsOmitted:
		return core.Refuse(e, causeGroupsOmitted, errSSODenied())
	case u.GroupSource == sso.GroupsUnknown:
		return refuseWithDetail(e, causeUserInfo, u.UserInfoFailure, errProviderUnavailable())
	}
	return core.Refuse(e, causeNotInGroup, errSSODenied())
}

// checkMissingGroups refuses an account whose mappings can be neither kept nor revoked safely.
func (m accountMapper) checkMissingGroups(a core.Account) error {
	settings := m.provider.settings
	switch {
	case m.user.GroupsOmitted && settings.Preset != presets.Entra:
		// Users can cause an overage, and so would leave a group that restricts them. The steps of
		// the preset prevent that.
		current, err := groups.ListOfAccount(m.tx, a.ID)
		if slices.ContainsFunc(settings.Mappings, func(mapping wire.GroupMapping) bool { return slices.Contains(current, mapping.Group) }) {
			return core.Refuse(m.entry, causeGroupsOmitted, errSSODenied())
		}
		return err
	case m.user.GroupSource == sso.GroupsUnknown:
		// Revoking a role during an outage would end the credentials issued with it, such as a SCIM token.
		for _, role := range m.provider.mappedRoles() {
			if role != policy.Member && slices.Contains(a.Roles, role) {
				return refuseWithDetail(m.entry, causeUserInfo, m.user.UserInfoFailure, errProviderUnavailable())
			}
		}
	}
	return nil
}
