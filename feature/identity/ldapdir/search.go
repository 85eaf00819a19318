package ldapdir

import (
	"cmp"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/go-ldap/ldap/v3"

	"github.com/sotto-edge/sotto/feature/identity/optional"
)

const (
	pageSize   = 500     // within the default limits of OpenLDAP and Active Directory
	maxEntries = 200_000 // of one search

	activeDirectoryCapability = "1.2.840.113556.1.4.800"
	accountDisableFlag        = 0x2            // of userAccountControl
	unixEpochInFileTime       = 11_644_473_600 // seconds from 1601 to 1970
	permanentLock             = "000001010000Z"

	accountControlHint = `give the bind user the permission "Read account restrictions" (the property set User-Account-Restrictions) on user objects`

	idHint = "set the ID attribute (--id-attribute) to one that is unique, never changes, and that the bind user may read, such as nsUniqueId in 389 Directory Server"
)

// schema holds the filters and attribute names of a server. Of several attributes, the first with a
// value applies.
type schema struct {
	name, userFilter, groupFilter string
	id                            string
	userName, email, displayName  []string
	isActiveDirectory             bool
}

// detectSchema reads the root DSE (RFC 4512 §5.1) and applies the settings to the server's defaults.
func (r *reader) detectSchema() *Error {
	r.schema = schema{
		name: "LDAP server", id: "entryUUID", userName: []string{"uid"}, email: []string{"mail"}, displayName: []string{"displayName", "cn"},
		userFilter: "(objectClass=inetOrgPerson)", groupFilter: "(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames)(objectClass=posixGroup))",
	}
	root, err := r.conn.Search(&ldap.SearchRequest{Scope: ldap.ScopeBaseObject, Filter: "(objectClass=*)", Attributes: []string{"supportedCapabilities", "namingContexts"}})
	if isNetworkError(err) {
		return &Error{"server", describe(err), disconnectionHint}
	} else if ldap.IsErrorAnyOf(err, ldap.LDAPResultBusy, ldap.LDAPResultUnavailable) {
		return &Error{"server", describe(err), "the server is overloaded or shutting down"}
	}
	if err == nil && len(root.Entries) == 1 { // access rules may hide it
		r.suffixes = root.Entries[0].GetEqualFoldAttributeValues("namingContexts")
		if slices.Contains(root.Entries[0].GetEqualFoldAttributeValues("supportedCapabilities"), activeDirectoryCapability) {
			r.schema.name, r.schema.id, r.schema.isActiveDirectory = "Active Directory", "objectGUID", true
			r.schema.userName, r.schema.email = []string{"userPrincipalName", "sAMAccountName"}, []string{"mail", "userPrincipalName"}
			r.schema.userFilter, r.schema.groupFilter = "(&(objectCategory=person)(objectClass=user)(!(isCriticalSystemObject=TRUE)))", "(objectClass=group)"
		}
	}
	r.schema.id = cmp.Or(r.settings.IDAttribute, r.schema.id)
	override := func(names *[]string, name string) {
		if name != "" {
			*names = []string{name}
		}
	}
	override(&r.schema.userName, r.settings.UserNameAttribute)
	override(&r.schema.email, r.settings.EmailAttribute)
	override(&r.schema.displayName, r.settings.NameAttribute)
	r.noteStep("server", r.schema.name+"; entries are identified by "+r.schema.id, "")
	return nil
}

func (r *reader) readSnapshot() (out Snapshot, failure *Error) {
	members := newMembership()
	if out.Users, failure = r.readUsers(members); failure == nil && !r.settings.SkipGroups {
		out.Groups, failure = r.readGroups(members)
	}
	out.Skipped, out.UnknownStatus = r.skipped, r.explainUnknownStatus()
	return out, failure
}

// searchPages visits every entry of a subtree search, using paged results (RFC 2696).
func (r *reader) searchPages(step, base, filter string, attributes []string, visit func(*ldap.Entry) *Error) *Error {
	paging := ldap.NewControlPaging(pageSize)
	request := &ldap.SearchRequest{BaseDN: base, Scope: ldap.ScopeWholeSubtree, Filter: filter, Attributes: attributes, Controls: []ldap.Control{paging}}
	for total := 0; total <= maxEntries; {
		page, err := r.conn.Search(request)
		if page != nil {
			r.entries += len(page.Entries)
		}
		if err != nil {
			return r.explainSearch(step, base, err)
		}
		for _, entry := range page.Entries {
			if failure := visit(entry); failure != nil {
				return failure
			}
		}
		next, ok := ldap.FindControl(page.Controls, ldap.ControlTypePaging).(*ldap.ControlPaging)
		if !ok || len(next.Cookie) == 0 {
			return nil
		}
		paging.SetCookie(next.Cookie)
		total += max(len(page.Entries), 1)
	}
	return &Error{step, fmt.Sprintf("more than %d entries match %s", maxEntries, filter), "narrow the base DN or the filter"}
}

func (r *reader) readUsers(members *membership) (users []User, _ *Error) {
	filter := cmp.Or(r.settings.UserFilter, r.schema.userFilter)
	attributes := slices.Concat(r.schema.userName, r.schema.email, r.schema.displayName, r.listStatusAttributes(), []string{r.schema.id, "uid", "primaryGroupID", "objectClass"})
	now, seen, disabled, withoutEmail := time.Now(), map[string]string{}, 0, 0
	failure := r.searchPages("users", r.settings.BaseDN, filter, attributes, func(entry *ldap.Entry) *Error {
		id, failure := r.readID("users", entry, seen)
		if id == "" {
			return failure
		}
		user := User{
			DN: entry.DN, ID: id, Disabled: isDisabled(entry, now),
			UserName: firstValue(entry, r.schema.userName...), Email: firstValue(entry, r.schema.email...), Name: firstValue(entry, r.schema.displayName...),
		}
		if user.Disabled {
			disabled++
		} else if user.StatusUnknown = r.schema.isActiveDirectory && lacksAccountControl(entry); user.StatusUnknown {
			r.unknownStatus = append(r.unknownStatus, entry.DN)
		} else if user.Email == "" {
			withoutEmail++
		}
		members.addUser(entry, id)
		users = append(users, user)
		return nil
	})
	if failure != nil {
		return nil, failure
	}
	if len(users) == 0 && len(r.skipped) > 0 { // a wrong attribute must not make everyone a leaver
		return nil, &Error{"users", "no entry has a usable " + r.schema.id, idHint}
	}
	hint := ""
	if len(users) == 0 {
		hint = "check the base DN, the filter, and that the bind user may read the entries"
	} else if withoutEmail > 0 {
		hint = fmt.Sprintf("%d of them have no %s attribute and get no account", withoutEmail, r.schema.email[0])
	}
	r.noteStep("users", fmt.Sprintf("%d entries match %s, %d of them disabled", len(users), filter, disabled), hint)
	r.noteSkipped("users", r.skipped)
	return users, nil
}

// readID returns the stable identifier of an entry, or "" after recording that it has none.
// seen maps the identifiers so far to their DNs.
func (r *reader) readID(step string, entry *ldap.Entry, seen map[string]string) (string, *Error) {
	id := formatID(r.schema.id, entry.GetEqualFoldRawAttributeValue(r.schema.id))
	if id == "" || len(id) > 256 {
		r.skipped = append(r.skipped, SkippedEntry{entry.DN, "the entry has no usable " + r.schema.id, idHint})
		return "", nil
	}
	if other, duplicate := seen[id]; duplicate {
		return "", &Error{step, fmt.Sprintf("%q and %q have the same %s", other, entry.DN, r.schema.id), idHint}
	}
	seen[id] = entry.DN
	if r.identifiers != nil {
		r.identifiers[strings.ToLower(entry.DN)] = id
	}
	return id, nil
}

func (r *reader) noteSkipped(step string, entries []SkippedEntry) {
	if len(entries) > 0 {
		r.noteStep(step, fmt.Sprintf("%d entries have no usable %s and are skipped, such as %q", len(entries), r.schema.id, entries[0].DN), idHint)
	}
}

// formatID returns an identifier as text. A GUID has the form in which Windows shows it: its first
// three fields are stored little-endian.
func formatID(attribute string, raw []byte) string {
	if len(raw) == 16 && strings.HasSuffix(strings.ToLower(attribute), "guid") {
		le := binary.LittleEndian
		return fmt.Sprintf("%08x-%04x-%04x-%x-%x", le.Uint32(raw), le.Uint16(raw[4:]), le.Uint16(raw[6:]), raw[8:10], raw[10:])
	}
	if !utf8.Valid(raw) || slices.Contains(raw, 0) {
		return hex.EncodeToString(raw)
	}
	return string(raw)
}

func firstValue(entry *ldap.Entry, attributes ...string) string {
	for _, name := range attributes {
		if value := strings.TrimSpace(entry.GetEqualFoldAttributeValue(name)); value != "" {
			return value
		}
	}
	return ""
}

// listStatusAttributes returns the attributes that isDisabled reads.
func (r *reader) listStatusAttributes() []string {
	names := []string{"userAccountControl", "accountExpires", "pwdAccountLockedTime", "nsAccountLock"}
	if optional.Get(r.settings.ClientCertificate) != "" { // Google's Secure LDAP also lists suspended users
		names = append(names, "suspended")
	}
	return names
}

// isDisabled reports whether an administrator has disabled an entry, or it has expired. A lockout
// after failed sign-ins does not count, because anyone can cause one.
func isDisabled(entry *ldap.Entry, now time.Time) bool {
	control, _ := strconv.ParseInt(firstValue(entry, "userAccountControl"), 10, 64)
	return control&accountDisableFlag != 0 || hasExpired(entry, now) || firstValue(entry, "pwdAccountLockedTime") == permanentLock ||
		strings.EqualFold(firstValue(entry, "nsAccountLock"), "true") || strings.EqualFold(firstValue(entry, "suspended"), "true")
}

// lacksAccountControl reports whether Active Directory has withheld userAccountControl, which every
// entry of the class user has. A custom filter can also match contacts, which have none.
func lacksAccountControl(entry *ldap.Entry) bool {
	classes := entry.GetEqualFoldAttributeValues("objectClass")
	if len(classes) > 0 && !slices.ContainsFunc(classes, func(class string) bool { return strings.EqualFold(class, "user") }) {
		return false
	}
	_, err := strconv.ParseInt(firstValue(entry, "userAccountControl"), 10, 64)
	return err != nil
}

func (r *reader) explainUnknownStatus() *Error {
	if len(r.unknownStatus) == 0 {
		return nil
	}
	detail := fmt.Sprintf("userAccountControl is not readable in %d entries, such as %q, so their accounts are not created, enabled or disabled", len(r.unknownStatus), r.unknownStatus[0])
	return &Error{"users", detail, accountControlHint}
}

func hasExpired(entry *ldap.Entry, now time.Time) bool {
	expires, _ := strconv.ParseInt(firstValue(entry, "accountExpires"), 10, 64) // in 100 ns since 1601; 0: never
	return expires > 0 && expires/1e7-unixEpochInFileTime <= now.Unix()
}
