package ldapdir

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/go-ldap/ldap/v3"
)

const maxMemberships = 5_000_000 // after nested groups are expanded

// membership resolves the members of groups to user IDs.
type membership struct {
	userByDN       map[string]string
	userByUID      map[string]string
	byPrimaryGroup map[string][]string // by relative ID; Active Directory omits these from member
	groups         map[string]*directMembers
}

type directMembers struct {
	users  []string // IDs
	others []string // normalized DNs, which may be those of groups
}

func newMembership() *membership {
	return &membership{map[string]string{}, map[string]string{}, map[string][]string{}, map[string]*directMembers{}}
}

// normalizeDN makes equal DNs equal strings, regardless of case, spacing and escaping.
func normalizeDN(text string) string {
	if dn, err := ldap.ParseDN(text); err == nil {
		text = dn.String()
	}
	return strings.ToLower(text)
}

func (m *membership) addUser(entry *ldap.Entry, id string) {
	m.userByDN[normalizeDN(entry.DN)] = id
	for _, uid := range entry.GetEqualFoldAttributeValues("uid") {
		m.userByUID[uid] = id
	}
	if rid := firstValue(entry, "primaryGroupID"); rid != "" {
		m.byPrimaryGroup[rid] = append(m.byPrimaryGroup[rid], id)
	}
}

func (m *membership) addGroup(entry *ldap.Entry, memberDNs []string) {
	direct := &directMembers{}
	for _, value := range entry.GetEqualFoldAttributeValues("uniqueMember") {
		dn, _, _ := strings.Cut(value, "#'") // RFC 4517 §3.3.21
		memberDNs = append(memberDNs, dn)
	}
	for _, dn := range memberDNs {
		dn = normalizeDN(dn)
		if id, ok := m.userByDN[dn]; ok {
			direct.users = append(direct.users, id)
		} else {
			direct.others = append(direct.others, dn)
		}
	}
	for _, uid := range entry.GetEqualFoldAttributeValues("memberUid") {
		if id, ok := m.userByUID[uid]; ok {
			direct.users = append(direct.users, id)
		}
	}
	// Built-in groups have shorter SIDs, and cannot be primary groups.
	if sid := entry.GetEqualFoldRawAttributeValue("objectSid"); len(sid) == 28 {
		rid := strconv.FormatUint(uint64(binary.LittleEndian.Uint32(sid[24:])), 10)
		direct.users = append(direct.users, m.byPrimaryGroup[rid]...)
	}
	m.groups[normalizeDN(entry.DN)] = direct
}

// expandGroup returns the users of a group and of the groups nested in it, which may form cycles.
func (m *membership) expandGroup(dn string) (users []string) {
	dn = normalizeDN(dn)
	visited := map[string]bool{dn: true}
	for queue := []string{dn}; len(queue) > 0; queue = queue[1:] {
		direct := m.groups[queue[0]]
		users = append(users, direct.users...)
		for _, other := range direct.others {
			if m.groups[other] != nil && !visited[other] {
				visited[other], queue = true, append(queue, other)
			}
		}
	}
	slices.Sort(users)
	return slices.Compact(users)
}

func (r *reader) readGroups(members *membership) (groups []Group, _ *Error) {
	base, filter := cmp.Or(r.settings.GroupBaseDN, r.settings.BaseDN), cmp.Or(r.settings.GroupFilter, r.schema.groupFilter)
	attributes := []string{r.schema.id, "cn", "member", "uniqueMember", "memberUid", "objectSid"}
	addMembers := func(entry *ldap.Entry) *Error {
		if members.groups[normalizeDN(entry.DN)] != nil {
			return nil
		}
		dns, failure := r.readMemberRanges(entry)
		members.addGroup(entry, dns)
		return failure
	}
	seen, skippedUsers := map[string]string{}, len(r.skipped)
	failure := r.searchPages("groups", base, filter, attributes, func(entry *ldap.Entry) *Error {
		id, failure := r.readID("groups", entry, seen)
		if failure != nil {
			return failure
		}
		if id != "" { // a skipped group may still be nested in another
			groups = append(groups, Group{DN: entry.DN, ID: id, Name: cmp.Or(firstValue(entry, "cn"), entry.DN)})
		}
		return addMembers(entry)
	})
	// A selected group may contain groups that are not selected.
	if failure == nil && filter != r.schema.groupFilter {
		failure = r.searchPages("groups", base, r.schema.groupFilter, attributes, addMembers)
	}
	if failure == nil && base != r.settings.BaseDN {
		failure = r.searchPages("groups", r.settings.BaseDN, r.schema.groupFilter, attributes, addMembers)
	}
	if failure != nil {
		return nil, failure
	}
	total, hint := 0, ""
	for i := range groups {
		groups[i].Members = members.expandGroup(groups[i].DN)
		if total += len(groups[i].Members); total > maxMemberships {
			return nil, &Error{"groups", fmt.Sprintf("the groups have more than %d memberships", maxMemberships), "narrow the group filter"}
		}
	}
	if total == 0 {
		hint = "no user is in a group: check the group base DN and filter, or skip groups"
	}
	r.noteStep("groups", fmt.Sprintf("%d entries match %s, with %d memberships", len(groups), filter, total), hint)
	r.noteSkipped("groups", r.skipped[skippedUsers:])
	return groups, nil
}

// readMemberRanges returns all values of member. Active Directory returns a large attribute in
// ranges: member;range=0-1499 comes first, and the last range ends with "*".
func (r *reader) readMemberRanges(entry *ldap.Entry) ([]string, *Error) {
	dn, values := entry.DN, entry.GetEqualFoldAttributeValues("member")
	incomplete := &Error{"groups", fmt.Sprintf("the server returned an incomplete member list for %q", dn), "the group may have changed meanwhile; try again"}
	for start := 0; start < maxMemberships; {
		prefix := "member;range=" + strconv.Itoa(start) + "-"
		i := slices.IndexFunc(entry.Attributes, func(a *ldap.EntryAttribute) bool { return strings.HasPrefix(strings.ToLower(a.Name), prefix) })
		if i < 0 && start == 0 {
			return values, nil
		} else if i < 0 {
			break
		}
		values = append(values, entry.Attributes[i].Values...)
		end := strings.ToLower(entry.Attributes[i].Name)[len(prefix):]
		if end == "*" {
			return values, nil
		}
		last, err := strconv.Atoi(end)
		if err != nil || last < start || last >= maxMemberships {
			break
		}
		start = last + 1
		result, err := r.conn.Search(&ldap.SearchRequest{
			BaseDN: dn, Scope: ldap.ScopeBaseObject, Filter: "(objectClass=*)", Attributes: []string{fmt.Sprintf("member;range=%d-*", start)},
		})
		if err != nil {
			return nil, r.explainSearch("groups", dn, err)
		} else if len(result.Entries) != 1 {
			break
		}
		entry = result.Entries[0]
	}
	return nil, incomplete
}
