package sipctl

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/cmd/internal/ctl/identityctl"
	sipapi "github.com/sotto-edge/sotto/feature/sip/admin"
	"github.com/sotto-edge/sotto/feature/sip/store"
)

type sipExtension struct {
	Extension string `arg:"" help:"2 to 6 digits."`
}

type (
	sipExtensionsList   struct{}
	sipExtensionsDelete struct{ sipExtension }
	sipExtensionsSet    struct {
		sipExtension
		settingArgs
	}
	sipCallingGet struct{}
	sipCallingSet struct{ settingArgs }
)

// Run lists the extensions. Without the identity service's operator socket, it omits the email addresses.
func (sipExtensionsList) Run(c *client, identity *identityctl.Client) error {
	return showSIP(c, func(w io.Writer, list sipapi.ExtensionList) {
		var ids []string
		for _, e := range list.Extensions {
			ids = append(ids, e.User)
		}
		users := identity.FindUsers(ids...)
		fmt.Fprintln(w, "EXTENSION\tNUMBER\tDISPLAY NAME\tEMAIL\tUSER\tUSER STATE")
		for _, e := range list.Extensions {
			printRow(w, e.Extension, e.Number, e.DisplayName, users[e.User].Email, e.User, e.UserState)
		}
	}, "extensions")
}

// Run creates or changes an extension. With a new user, displayName defaults to that user's name.
func (v sipExtensionsSet) Run(c *client, identity *identityctl.Client) error {
	if err := v.resolveUser(identity); err != nil {
		return err
	}
	return changeSettings(c, v.Settings, func(list sipapi.ExtensionList) store.Extension {
		current := findSetting(list.Extensions, func(e store.Extension) bool { return e.Extension == v.Extension })
		for _, setting := range v.Settings {
			if key, user, _ := strings.Cut(setting, "="); foldKey(key) == "user" && user != current.User {
				current.DisplayName = identity.FindUsers(user)[user].Name
			}
		}
		return current
	}, "extensions", v.Extension)
}

// Run deletes an extension.
func (v sipExtensionsDelete) Run(c *client) error {
	return deleteSIP(c, "deleted", "extensions", v.Extension)
}

// Run shows the rules for calls between people.
func (sipCallingGet) Run(c *client) error {
	if err := showSIP(c, printSettings[store.Calling], "calling"); err != nil {
		return err
	}
	return warnAboutEmergencyCalls(c)
}

// Run changes the rules for calls between people.
func (v sipCallingSet) Run(c *client) error {
	if err := changeSettings(c, v.Settings, func(rules store.Calling) store.Calling { return rules }, "calling"); err != nil {
		return err
	}
	return warnAboutEmergencyCalls(c)
}

func warnAboutEmergencyCalls(c *client) error {
	admin, err := c.ConnectAdmin()
	if err != nil {
		return err
	}
	var rules store.Calling
	var list sipapi.ExtensionList
	for name, reply := range map[string]any{"calling": &rules, "extensions": &list} {
		if err := admin.Get("/admin/v1"+c.buildPath(nil, name), reply); err != nil {
			return err
		}
	}
	if len(rules.EmergencyTrunks) == 0 {
		fmt.Fprintln(c.Stderr, "emergency services cannot be reached: set emergencyTrunks and emergencyCallback")
	} else if !slices.ContainsFunc(list.Extensions, func(e store.Extension) bool { return e.Number == rules.EmergencyCallback && e.IsEnabled() }) {
		fmt.Fprintf(c.Stderr, "no active user has the emergencyCallback %s: unless it is answered outside Sotto, make it the number of an extension\n", rules.EmergencyCallback)
	}
	return nil
}
