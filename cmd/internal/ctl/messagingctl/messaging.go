// Package messagingctl has the commands of `sotto ctl` for messaging.
package messagingctl

import (
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/cmd/internal/ctl/identityctl"
	messagingadmin "github.com/sotto-edge/sotto/feature/messaging/admin"
	"github.com/sotto-edge/sotto/feature/messaging/files"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
)

// Commands is `sotto ctl messaging`.
type Commands struct {
	Organization string `help:"Domain of the organization whose settings, rules or list of spaces you mean (default: that of the identity service)." placeholder:"DOMAIN" aliases:"organisation"`

	Settings struct {
		Get messagingSettingsGet `cmd:"" default:"1" help:"Show all settings."`
		Set messagingSettingsSet `cmd:"" help:"Change settings of one section, for example: set retention days=365."`
	} `cmd:"" help:"Manage an organization's messaging settings."`
	Rules  contactRuleCommands `cmd:"" help:"Manage the rules that say which accounts may share a space."`
	Spaces spaceCommands       `cmd:"" help:"List, archive and repair spaces, and appoint moderators."`
	Expire messagingExpire     `cmd:"" help:"Delete expired messages now instead of within the hour."`
	Erase  messagingErase      `cmd:"" help:"Delete all messages and reactions of a user. This cannot be undone."`

	CheckFiles messagingCheckFiles `cmd:"" help:"Compare the bucket or directory of files with the database, and fail if something is missing."`
}

type (
	messagingSettingsGet struct{}
	messagingSettingsSet struct {
		ctl.Confirmation
		Section  string   `arg:"" help:"Section, such as retention."`
		Settings []string `arg:"" name:"key=value" sep:"none" help:"Settings to change. A value is JSON, plain text, or a list separated by commas; KEY= empties a text or list."`
	}
	messagingCheckFiles struct{}
	messagingExpire     struct{}
	messagingErase      struct {
		User string `arg:"" help:"Email address, account ID, or ID@DOMAIN."`
		Yes  bool   `help:"Confirm the erasure."`
	}
)

// accountSyntax matches USER@DOMAIN with an ID that the identity service has generated.
const accountSyntax = `^[ub]_[a-z2-7]{16}@`

// settingsSection holds the JSON values of one section by key.
type settingsSection map[string]json.RawMessage

// client is the client of the organization that Commands selects.
type client struct {
	*identityctl.Client
	organization string
}

// ProvideClient gives kong the argument of the commands.
func (m *Commands) ProvideClient(c *identityctl.Client) *client { return &client{c, m.Organization} }

// buildPath returns the URL path and query of a resource, with the selected organization if the resource belongs to one.
func (c *client) buildPath(resource string) string {
	path, _, _ := strings.Cut(resource, "?")
	isOfOrganization := path == "/spaces" || path == "/retention-preview" || strings.HasPrefix(path, "/settings")
	if c.organization == "" || !isOfOrganization {
		return messagingadmin.Prefix + resource
	}
	separator := "?"
	if strings.Contains(resource, "?") {
		separator = "&"
	}
	return messagingadmin.Prefix + resource + separator + "organization=" + url.QueryEscape(c.organization)
}

// callMessaging sends one request, and waits long enough for a pass over all messages.
func callMessaging[T any](c *client, method, resource string, body any, show func(io.Writer, T)) error {
	client, err := c.ConnectAdmin()
	if err != nil {
		return err
	}
	client.Timeout = time.Hour
	var out T
	return c.Request(client, method, c.buildPath(resource), body, &out, func(w io.Writer) { show(w, out) })
}

func fetchMessaging[T any](c *client, resource string) (out T, err error) {
	client, err := c.ConnectAdmin()
	if err == nil {
		err = client.Get(c.buildPath(resource), &out)
	}
	return out, err
}

func printSection(w io.Writer, name string, section settingsSection) {
	for _, key := range slices.Sorted(maps.Keys(section)) {
		fmt.Fprintf(w, "%s\t%s\t%s\n", name, key, section[key])
	}
}

// Run shows all settings.
func (messagingSettingsGet) Run(c *client) error {
	return callMessaging(c, http.MethodGet, "/settings", nil, func(w io.Writer, sections map[string]settingsSection) {
		fmt.Fprintln(w, "SECTION\tKEY\tVALUE")
		for _, name := range slices.Sorted(maps.Keys(sections)) {
			printSection(w, name, sections[name])
		}
	})
}

// Run changes settings of one section.
func (v messagingSettingsSet) Run(c *client) error {
	sections, err := fetchMessaging[map[string]settingsSection](c, "/settings")
	if err != nil {
		return err
	}
	if _, ok := sections[v.Section]; !ok {
		return fmt.Errorf("ctl: unknown section %q; the sections are %s", v.Section, strings.Join(slices.Sorted(maps.Keys(sections)), ", "))
	}
	section, err := fetchMessaging[settingsSection](c, "/settings/"+v.Section) // with its version
	if err != nil {
		return err
	}
	for _, assignment := range v.Settings {
		if err := section.assign(assignment); err != nil {
			return fmt.Errorf("ctl: %w", err)
		}
	}
	if err := v.confirmRetention(c, section); err != nil {
		return err
	}
	return callMessaging(c, http.MethodPut, "/settings/"+v.Section, section, func(w io.Writer, stored settingsSection) { printSection(w, v.Section, stored) })
}

func (v messagingSettingsSet) confirmRetention(c *client, section settingsSection) error {
	if v.Section != retention.Settings.Name && v.Section != retention.LimitSettings.Name {
		return nil
	}
	query := url.Values{}
	for key, value := range section {
		text, _ := json.Marshal(value) // it came from JSON
		query.Set(key, string(text))
	}
	switch loss, err := fetchMessaging[retention.Loss](c, "/retention-preview?"+query.Encode()); {
	case err != nil:
		return v.ConfirmUncountedDeletion(c.Streams, "any messages that are older than the new period", err)
	case loss.Messages > 0:
		return v.ConfirmDeletion(c.Streams, fmt.Sprintf("up to %d messages and their files", loss.Messages))
	}
	return nil
}

// assign applies KEY=VALUE. The present value tells the type.
func (s settingsSection) assign(assignment string) (err error) {
	key, text, isAssignment := strings.Cut(assignment, "=")
	present, known := s[key]
	switch {
	case !isAssignment:
		return fmt.Errorf("%q is not of the form KEY=VALUE", assignment)
	case !known:
		return fmt.Errorf("unknown key %q; the keys are %s", key, strings.Join(slices.Sorted(maps.Keys(s)), ", "))
	case present[0] == '"':
		s[key], err = json.Marshal(text)
	case (present[0] == '[' || string(present) == "null") && !strings.HasPrefix(text, "["):
		s[key], err = json.Marshal(splitList(text))
	case json.Valid([]byte(text)):
		s[key] = json.RawMessage(text)
	default:
		return fmt.Errorf("%s: %q is not a value such as %s", key, text, present)
	}
	return err
}

func splitList(text string) []string {
	return append([]string{}, strings.Fields(strings.ReplaceAll(text, ",", " "))...)
}

// Run deletes expired messages.
func (messagingExpire) Run(c *client) error {
	return callMessaging(c, http.MethodPost, "/expire", nil, func(w io.Writer, result retention.Sweep) {
		fmt.Fprintf(w, "expired messages\t%d\nreleased from holds\t%d\nretention clock\t%s\n", result.Expired, result.Released, result.Time.Local().Format(time.DateTime))
	})
}

// Run compares the storage of files with the database.
func (messagingCheckFiles) Run(c *client) error {
	client, err := c.ConnectAdmin()
	if err != nil {
		return err
	}
	client.Timeout = time.Hour
	var result files.FileComparison
	err = c.Request(client, http.MethodPost, c.buildPath("/check-files"), nil, &result, func(w io.Writer) {
		fmt.Fprintf(w, "blobs\t%d\nmissing\t%d\nstill in files/\t%d\n", result.Blobs, result.Missing, result.Uncopied)
		for _, path := range result.Examples {
			fmt.Fprintf(w, "missing blob\t%s\n", path)
		}
	})
	if err == nil && result.Missing > 0 {
		return fmt.Errorf("ctl: the storage lacks %d of %d blobs", result.Missing, result.Blobs)
	}
	return err
}

// Run erases a user's content.
func (v messagingErase) Run(c *client) error {
	account, err := resolveMessagingAccount(c, v.User)
	if err != nil {
		return err
	}
	if !v.Yes {
		return errors.New("ctl: this permanently deletes all messages and reactions of " + account + "; confirm with -yes")
	}
	return callMessaging(c, http.MethodPost, "/accounts/"+url.PathEscape(account)+"/erase", nil, func(w io.Writer, result retention.Erasure) {
		fmt.Fprintf(w, "account\t%s\nmessages\t%d\nreactions\t%d\n", account, result.Messages, result.Reactions)
	})
}

// resolveMessagingAccount returns USER@DOMAIN for an email address, an ID or xmpp:JID. An account
// passes unchanged, so that it can be named without access to the identity service.
func resolveMessagingAccount(c *client, user string) (string, error) {
	if regexp.MustCompile(accountSyntax).MatchString(user) || xmppaddr.IsContact(user) {
		return user, nil
	}
	if address, isXMPP := strings.CutPrefix(user, "xmpp:"); isXMPP {
		contact, _ := xmppaddr.Parse(address) // FormatAccount refuses the zero value
		return xmppaddr.FormatAccount(contact)
	}
	if !strings.Contains(user, "@") {
		domain, err := c.FindOrganization(user)
		return wire.AccountName(user, domain), err
	}
	id, domain, err := c.FindAccount(user)
	if err == nil && id == "" {
		err = fmt.Errorf("ctl: no account has the email address %s; for a deleted account, give USER@DOMAIN, and for an XMPP contact xmpp:ADDRESS", user)
	}
	return wire.AccountName(id, domain), err
}

func formatRetention(r *wire.Retention) string {
	switch {
	case r == nil:
		return "-"
	case r.Days == 0:
		return "forever"
	case r.Custom:
		return fmt.Sprintf("%dd (custom)", r.Days)
	}
	return fmt.Sprintf("%dd", r.Days)
}
