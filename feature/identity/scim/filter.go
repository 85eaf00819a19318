package scim

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"
)

// The operators of a Filter that is not a comparison.
const (
	opAnd = "and"
	opOr  = "or"
	opNot = "not"
	opAny = "[]" // one value of the attribute matches the operand
)

// The attributes of a Lookup.
const (
	ByID          = "id"
	ByExternalID  = "externalid"
	ByUserName    = "username"
	ByEmail       = "emails"
	ByDisplayName = "displayname"
	ByMember      = "members"
)

// Filter is a parsed filter (RFC 7644 §3.4.2.2). A nil Filter matches everything, and an unsupported
// attribute has no value.
type Filter struct {
	op             string
	operands       []*Filter
	attribute, sub string // in lower case
	value          string
	instant        *time.Time // value, in a chronological comparison
}

// Lookup is a test for equality, which a store can answer from an index.
type Lookup struct{ Attribute, Value string }

// element is one value of an attribute, by sub-attribute. A simple value has the key "value".
type element map[string]string

// document holds the attributes of a resource under their names in lower case.
type document map[string][]element

func newDocument(meta Meta, resourceType, schema, externalID, displayName string) document {
	return document{
		ByID: {{"value": meta.ID}}, ByExternalID: {{"value": externalID}}, ByDisplayName: {{"value": displayName}},
		"schemas": {{"value": schema}},
		"meta": {{
			"resourcetype": resourceType,
			"created":      meta.Created.UTC().Format(time.RFC3339),
			"lastmodified": meta.Modified.UTC().Format(time.RFC3339),
		}},
	}
}

func describeEmail(e Email) element {
	return element{"value": e.Value, "type": e.Type, "primary": strconv.FormatBool(e.Primary)}
}

func describeMember(id string) element { return element{"value": id, "type": "User"} }

// MatchUser reports whether a user matches.
func (f *Filter) MatchUser(u User) bool {
	d := newDocument(u.Meta, "User", userSchema, u.ExternalID, u.DisplayName)
	d[ByUserName] = []element{{"value": u.UserName}}
	d["active"] = []element{{"value": strconv.FormatBool(u.Active)}}
	d["name"] = []element{{"formatted": u.Name.Formatted, "givenname": u.Name.GivenName, "familyname": u.Name.FamilyName}}
	for _, e := range u.Emails {
		d[ByEmail] = append(d[ByEmail], describeEmail(e))
	}
	return f.matchDocument(d)
}

// MatchGroup reports whether a group matches. It needs only the members that ListMembers names.
func (f *Filter) MatchGroup(g Group) bool {
	d := newDocument(g.Meta, "Group", groupSchema, g.ExternalID, g.DisplayName)
	for id := range g.Members {
		d[ByMember] = append(d[ByMember], describeMember(id))
	}
	return f.matchDocument(d)
}

func (f *Filter) matchElement(attribute string, e element) bool {
	return f.matchDocument(document{attribute: {e}})
}

func (f *Filter) matchDocument(d document) bool {
	if f == nil {
		return true
	}
	switch f.op {
	case opAnd:
		return !slices.ContainsFunc(f.operands, func(operand *Filter) bool { return !operand.matchDocument(d) })
	case opOr:
		return slices.ContainsFunc(f.operands, func(operand *Filter) bool { return operand.matchDocument(d) })
	case opNot:
		return !f.operands[0].matchDocument(d)
	case opAny:
		return slices.ContainsFunc(d[f.attribute], func(e element) bool { return f.operands[0].matchElement(f.attribute, e) })
	}
	return slices.ContainsFunc(d[f.attribute], f.compareElement) || f.op == "ne" && len(d[f.attribute]) == 0
}

// formatName returns the attribute of a comparison. It omits the default sub-attribute, value.
func (f *Filter) formatName() string {
	if f.sub == "" || f.sub == "value" {
		return f.attribute
	}
	return f.attribute + "." + f.sub
}

func (f *Filter) compareElement(e element) bool {
	if f.op == "pr" {
		for sub, value := range e {
			if value != "" && (f.sub == "" || f.sub == sub) {
				return true
			}
		}
		return false
	}
	got, want := e[cmp.Or(f.sub, "value")], f.value
	if got == "" {
		return f.op == "ne"
	}
	if name := f.formatName(); name != ByID && name != ByExternalID && name != ByMember { // these are caseExact
		got, want = strings.ToLower(got), strings.ToLower(want)
	}
	order := strings.Compare(got, want)
	if f.instant != nil {
		instant, _ := time.Parse(time.RFC3339, e[f.sub]) // from newDocument
		order = instant.Compare(*f.instant)
	}
	switch f.op {
	case "co":
		return strings.Contains(got, want)
	case "sw":
		return strings.HasPrefix(got, want)
	case "ew":
		return strings.HasSuffix(got, want)
	case "gt":
		return order > 0
	case "ge":
		return order >= 0
	case "lt":
		return order < 0
	case "le":
		return order <= 0
	}
	return (order == 0) == (f.op == "eq")
}

// PlanLookups returns lookups on the indexed attributes that together find every match, and possibly
// more. It returns nil if the filter needs a scan.
func (f *Filter) PlanLookups(indexed ...string) (plan []Lookup) {
	if f == nil || f.op == opNot {
		return nil
	}
	if f.op == "eq" && slices.Contains(indexed, f.formatName()) {
		return []Lookup{{f.attribute, f.value}}
	}
	for _, operand := range f.operands {
		switch lookups := operand.PlanLookups(indexed...); {
		case f.op == opOr && lookups == nil:
			return nil
		case f.op == opOr:
			plan = append(plan, lookups...)
		case lookups != nil && (plan == nil || len(lookups) < len(plan)):
			plan = lookups
		}
	}
	return plan
}

// ListMembers returns the users whose membership decides whether a group matches, or reports that all
// members do.
func (f *Filter) ListMembers() (ids []string, all bool) {
	if f == nil {
		return nil, false
	}
	if f.attribute == ByMember {
		for _, lookup := range f.PlanLookups(ByMember) {
			ids = append(ids, lookup.Value)
		}
		return ids, ids == nil
	}
	for _, operand := range f.operands {
		more, needsAll := operand.ListMembers()
		ids, all = append(ids, more...), all || needsAll
	}
	return ids, all
}

// collectEqualities reports whether the filter only joins eq by and, and collects those sub-attributes.
func (f *Filter) collectEqualities(into map[string]any) bool {
	if f.op == "eq" {
		into[f.sub] = f.value
		return true
	}
	return f.op == opAnd && !slices.ContainsFunc(f.operands, func(operand *Filter) bool { return !operand.collectEqualities(into) })
}

// comparesOnly reports whether a filter in brackets names no other sub-attributes than the given ones.
func (f *Filter) comparesOnly(subs ...string) bool {
	if f.operands == nil {
		return slices.Contains(subs, f.sub)
	}
	return !slices.ContainsFunc(f.operands, func(operand *Filter) bool { return !operand.comparesOnly(subs...) })
}
