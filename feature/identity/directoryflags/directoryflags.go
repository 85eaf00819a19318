// Package directoryflags defines the command-line flags for the settings of a directory. Embed [Flags]
// in a command, and call [Flags.ApplyTo].
package directoryflags

import (
	"cmp"
	"errors"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/internal/format/textfile"
)

// Flags are the settings of a directory. A nil field is left unchanged.
type Flags struct {
	Paused        *bool   `negatable:"" help:"Stop scheduled LDAP synchronization, or refuse SCIM requests."`
	SSOProvider   *string `name:"sso-provider" placeholder:"PROVIDER" help:"Name or ID of the single sign-on provider through which the directory's users sign in."`
	LinkBy        *string `placeholder:"ATTRIBUTE" help:"Attribute that the provider's claim must match at the first sign-in: externalId (default) or userName."`
	AdoptExisting *bool   `negatable:"" help:"Take over existing accounts with the same email address, and groups with the same name."`

	URLs              []string       `name:"ldap-url" sep:"none" group:"LDAP" placeholder:"URL" help:"ldaps://HOST, or ldap://HOST for StartTLS. Repeat it for each server of the directory."`
	Plaintext         *bool          `group:"LDAP" negatable:"" help:"Do not use StartTLS. The password is sent unencrypted."`
	CAFile            *string        `name:"ca-file" group:"LDAP" placeholder:"FILE" help:"CA certificates (PEM) of the server (default: the system's)."`
	Pins              []string       `name:"pin" sep:"none" group:"LDAP" placeholder:"FINGERPRINT" help:"SHA-256 fingerprint of a server certificate to trust. Repeat it for each one; --pin= removes all."`
	ClientCertFile    *string        `group:"LDAP" placeholder:"FILE" help:"Client certificate (PEM)."`
	ClientKeyFile     *string        `group:"LDAP" placeholder:"FILE" help:"Its private key (PEM)."`
	PasswordSignIn    *bool          `group:"LDAP" negatable:"" help:"Let users sign in with their directory password."`
	BindDN            *string        `name:"bind-dn" group:"LDAP" placeholder:"DN" help:"User that reads the directory (default: anonymous)."`
	BindPasswordFile  *string        `group:"LDAP" placeholder:"FILE" help:"File with that user's password."`
	BaseDN            *string        `name:"base-dn" group:"LDAP" placeholder:"DN" help:"Subtree with the users."`
	UserFilter        *string        `group:"LDAP" placeholder:"FILTER" help:"Selects the users (default: all people)."`
	GroupBaseDN       *string        `name:"group-base-dn" group:"LDAP" placeholder:"DN" help:"Subtree with the groups (default: --base-dn)."`
	GroupFilter       *string        `group:"LDAP" placeholder:"FILTER" help:"Selects the groups (default: all)."`
	SkipGroups        *bool          `group:"LDAP" negatable:"" help:"Synchronize users only."`
	IDAttribute       *string        `name:"id-attribute" group:"LDAP" placeholder:"NAME" help:"Permanent identifier of an entry (default: entryUUID or objectGUID)."`
	UserNameAttribute *string        `group:"LDAP" placeholder:"NAME" help:"User name (default: uid or userPrincipalName)."`
	EmailAttribute    *string        `group:"LDAP" placeholder:"NAME" help:"Email address (default: mail)."`
	NameAttribute     *string        `group:"LDAP" placeholder:"NAME" help:"Display name (default: displayName, or cn)."`
	Interval          *time.Duration `group:"LDAP" help:"Time between synchronizations (default: 1m)."`
	MaxRemovalPercent *int           `group:"LDAP" placeholder:"10" help:"Share of the users or groups that may disappear in one synchronization."`
}

func assignIfSet[T any](field, flag *T) {
	if flag != nil {
		*field = *flag
	}
}

// assignFileIfSet reads the file that a flag names. An empty name clears the field.
func assignFileIfSet(field, name *string) error {
	if name == nil || *name == "" {
		assignIfSet(field, name)
		return nil
	}
	text, err := textfile.ReadSecret(*name)
	*field = text
	return err
}

// ApplyTo changes the settings that have a flag. The caller resolves the name of a provider.
func (f Flags) ApplyTo(s *wire.DirectorySettings) error {
	assignIfSet(&s.Paused, f.Paused)
	assignIfSet(&s.SSOProvider, f.SSOProvider)
	assignIfSet(&s.LinkBy, f.LinkBy)
	assignIfSet(&s.AdoptExisting, f.AdoptExisting)
	var l wire.LDAPSettings
	assignIfSet(&l, s.LDAP)
	for field, flag := range map[*string]*string{
		&l.BindDN: f.BindDN, &l.BaseDN: f.BaseDN, &l.UserFilter: f.UserFilter, &l.GroupBaseDN: f.GroupBaseDN, &l.GroupFilter: f.GroupFilter,
		&l.IDAttribute: f.IDAttribute, &l.UserNameAttribute: f.UserNameAttribute, &l.EmailAttribute: f.EmailAttribute, &l.NameAttribute: f.NameAttribute,
	} {
		assignIfSet(field, flag)
	}
	if f.URLs != nil {
		first, others, _ := strings.Cut(strings.ReplaceAll(strings.Join(f.URLs, " "), ",", " "), " ")
		l.URL, l.FallbackURLs = first, &others
	}
	if f.Pins != nil {
		l.PinnedCertificates = new(strings.Join(f.Pins, " "))
	}
	if f.ClientCertFile != nil {
		l.ClientCertificate = new("")
	}
	l.PasswordSignIn = cmp.Or(f.PasswordSignIn, l.PasswordSignIn)
	assignIfSet(&l.Plaintext, f.Plaintext)
	assignIfSet(&l.SkipGroups, f.SkipGroups)
	assignIfSet(&l.MaxRemovalPercent, f.MaxRemovalPercent)
	if f.Interval != nil {
		if *f.Interval < 5*time.Second || *f.Interval > 24*time.Hour {
			return errors.New("ctl: --interval must be between 5s and 24h")
		}
		l.IntervalSeconds = int(f.Interval.Seconds())
	}
	if f.MaxRemovalPercent != nil && (l.MaxRemovalPercent < 1 || l.MaxRemovalPercent > 100) {
		return errors.New("ctl: --max-removal-percent must be between 1 and 100")
	}
	err := errors.Join(assignFileIfSet(&l.CACertificates, f.CAFile), assignFileIfSet(&l.BindPassword, f.BindPasswordFile),
		assignFileIfSet(l.ClientCertificate, f.ClientCertFile), assignFileIfSet(&l.ClientKey, f.ClientKeyFile))
	if s.Type == wire.DirectoryLDAP || l != (wire.LDAPSettings{}) {
		s.LDAP = &l
	}
	return err
}
