// Package policy defines authorization within an organisation: the rights of each role, which roles
// may grant it, and the organisation-wide settings.
//
// Start with [Roles.May] and [Policy]. The package consists of plain tables; callers enforce them.
package policy

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/internal/format/lazyregexp"
)

// Role is what somebody is in his organisation. People have several.
type Role string

// The roles.
const (
	Member     Role = "member"     // has an account
	Moderator  Role = "moderator"  // opens meetings where members may not
	Admin      Role = "admin"      // looks after accounts and settings
	Compliance Role = "compliance" // sees what was done
	Security   Role = "security"   // sees what was done, shuts people out, says who is an officer
	Operator   Role = "operator"   // looks after the service and its organisations
	Support    Role = "support"    // looks up account metadata, as far as Policy.SupportAccess allows
)

// Right is something that not everybody may.
type Right string

// The rights.
const (
	Nothing        Right = "" // everybody may
	Organisations  Right = "organisations"
	Accounts       Right = "accounts"  // invite, change, remove, reset
	SeeAccounts    Right = "accounts?" // look at them
	ShutOut        Right = "shut out"  // disable accounts, sign devices out
	Settings       Right = "settings"
	Audit          Right = "audit"
	Meetings       Right = "meetings"         // open them where not everybody may
	SeeKeys        Right = "keys?"            // look at what is known of keys, never at one
	Keys           Right = "keys"             // have new ones made
	Discovery      Right = "discovery"        // place legal holds and run eDiscovery
	LookUpAccounts Right = "look up accounts" // one at a time, under Policy.SupportAccess
)

var rights = map[Role][]Right{
	Member:     {},
	Moderator:  {Meetings},
	Support:    {LookUpAccounts},
	Admin:      {Accounts, SeeAccounts, ShutOut, Settings, Meetings, SeeKeys},
	Compliance: {Audit, SeeKeys, Discovery},
	Security:   {SeeAccounts, ShutOut, Audit, SeeKeys, Keys},
	Operator:   {Organisations, Accounts, SeeAccounts, ShutOut, Settings, Audit, SeeKeys, Keys},
}

// givers says whose it is to give and take each role. The officers watch the administrators, so those do not choose them.
var givers = map[Role][]Role{
	Member:     {Admin, Operator},
	Moderator:  {Admin, Operator},
	Support:    {Admin, Operator},
	Admin:      {Admin, Operator},
	Compliance: {Security, Operator},
	Security:   {Security, Operator},
	Operator:   {Operator},
}

// Roles are those of one person, in order and once each.
type Roles []Role

// First is what the first account of an organisation is.
func First() Roles { return Roles{Admin, Member, Security} }

// ParseRoles reads names of roles, of which there must be one, each known.
func ParseRoles(names []string) (Roles, error) {
	var out Roles
	for _, n := range names {
		if _, ok := rights[Role(n)]; !ok {
			return nil, fmt.Errorf("unknown role %q", n)
		}
		out = append(out, Role(n))
	}
	slices.Sort(out)
	out = slices.Compact(out)
	if len(out) == 0 {
		return nil, errors.New("at least one role is required")
	}
	return out, nil
}

// Names returns the roles as texts.
func (r Roles) Names() []string {
	out := make([]string, len(r))
	for i, role := range r {
		out[i] = string(role)
	}
	return out
}

// String returns the names with spaces between them.
func (r Roles) String() string { return strings.Join(r.Names(), " ") }

// May says whether one of the roles has a right.
func (r Roles) May(right Right) bool {
	return right == Nothing || slices.ContainsFunc(r, func(role Role) bool { return slices.Contains(rights[role], right) })
}

// MayGive returns the first role that changes between two sets and is not for r to give or take; "" if there is none.
func (r Roles) MayGive(from, to Roles) Role {
	for role, by := range givers {
		if slices.Contains(from, role) != slices.Contains(to, role) && !slices.ContainsFunc(by, func(b Role) bool { return slices.Contains(r, b) }) {
			return role
		}
	}
	return ""
}

// Values of Policy.
const (
	Open       = "open"       // SignUp: whoever names an address of a mail domain of the organisation; nobody checks that it is his
	Invitation = "invitation" // SignUp: who was invited
	Everybody  = "everybody"  // Meetings: every account
	Moderators = "moderators" // Meetings: who has the right
)

// Values of Policy.SupportAccess.
const (
	SupportOff     = "off"
	SupportAccount = "account" // name, address, state, roles, groups and features
	SupportDevices = "devices" // also devices and times of activity
)

// Policy is what an organisation allows.
type Policy struct {
	SignUp         string `json:"signUp" enum:"invitation,open" doc:"Sign-up mode: by invitation, or open to any address in one of the organisation's mail domains. Ownership of the address is not verified, so use open only where it cannot be faked or does not matter."`
	Guests         bool   `json:"guests" doc:"Whether people without an account may join or watch meetings by link."`
	Meetings       string `json:"meetings" enum:"everybody,moderators" doc:"Accounts that may create meetings: all, or only moderators and administrators."`
	SessionSeconds int64  `json:"sessionSeconds" minimum:"300" maximum:"31536000" doc:"Session lifetime in seconds, after which the user must sign in again."`
	IdleSeconds    int64  `json:"idleSeconds" minimum:"0" maximum:"31536000" doc:"Seconds of inactivity after which a device is signed out; 0 means never."`
	InactiveDays   int    `json:"inactiveDays,omitempty" minimum:"0" maximum:"3650" doc:"Days of inactivity after which an account is disabled; 0 means never."`

	FixedNames bool `json:"fixedNames,omitempty" doc:"Whether only administrators, directories and identity providers may change the names of users."`

	MinimumEncryption string `json:"minimumEncryption,omitempty" enum:"off,preferred,required,zero-trust" doc:"Weakest end-to-end encryption policy of the organization's rooms and of those that members host; omitted means off. A room that has become required or zero-trust stays so."`
	SupportAccess     string `json:"supportAccess,omitempty" enum:"off,account,devices" doc:"Metadata that the support role can look up: none, that of the account, or also its devices and times of activity. Omitted means off."`
	Region            string `json:"region,omitempty" maxLength:"32" doc:"Region (cluster.region) to which the organization's meetings, files, recordings and keys are pinned. Omitted means any."`
}

var regionName = lazyregexp.New(`^([A-Za-z0-9][A-Za-z0-9._-]{0,31})?$`)

// Default returns the policy of a new organisation.
func Default() Policy {
	return Policy{SignUp: Invitation, Guests: true, Meetings: Everybody, SessionSeconds: int64(30 * 24 * time.Hour / time.Second)}
}

// Check says what is wrong with a policy.
func (p Policy) Check() error {
	const year = 365 * 24 * 3600
	switch {
	case p.SignUp != Open && p.SignUp != Invitation:
		return errors.New("signUp: want open or invitation")
	case p.Meetings != Everybody && p.Meetings != Moderators:
		return errors.New("meetings: want everybody or moderators")
	case p.SessionSeconds < 300 || p.SessionSeconds > year:
		return errors.New("sessionSeconds: want 300 to 31536000")
	case p.IdleSeconds != 0 && (p.IdleSeconds < 60 || p.IdleSeconds > year):
		return errors.New("idleSeconds: want 0 or 60 to 31536000")
	case p.InactiveDays < 0 || p.InactiveDays > 3650:
		return errors.New("inactiveDays: want 0 to 3650")
	case !slices.Contains([]string{"", "off", "preferred", "required", "zero-trust"}, p.MinimumEncryption):
		return errors.New("minimumEncryption: want off, preferred, required or zero-trust")
	case !slices.Contains([]string{"", SupportOff, SupportAccount, SupportDevices}, p.SupportAccess):
		return errors.New("supportAccess: want off, account or devices")
	case !regionName().MatchString(p.Region):
		return errors.New("region: want at most 32 letters, digits, dots, hyphens and underscores, starting with a letter or digit")
	}
	return nil
}

// Session is how long one stays signed in.
func (p Policy) Session() time.Duration { return time.Duration(p.SessionSeconds) * time.Second }

// Inactive is how long an account may be unused; 0 for ever.
func (p Policy) Inactive() time.Duration { return time.Duration(p.InactiveDays) * 24 * time.Hour }

// Idle is how long a device may be unused; 0 for ever.
func (p Policy) Idle() time.Duration { return time.Duration(p.IdleSeconds) * time.Second }
