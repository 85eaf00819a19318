package scim

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"
)

const (
	userSchema  = "urn:ietf:params:scim:schemas:core:2.0:User"
	groupSchema = "urn:ietf:params:scim:schemas:core:2.0:Group"

	maxValueBytes = 512
	maxEmails     = 20
	// maxMemberScans limits the paths of a request that are compared with every member of a group.
	maxMemberScans = 10
)

var errTooManyEmails = invalid("invalidValue", "a user can have 20 email addresses")

// Meta is the part of a resource that the server assigns.
type Meta struct {
	ID                string
	Created, Modified time.Time
}

// User holds the supported attributes of a user (RFC 7643 §4.1). Its JSON form is also its stored
// form.
type User struct {
	Meta        `json:"-"`
	ExternalID  string  `json:"externalId,omitempty"`
	UserName    string  `json:"userName"`
	DisplayName string  `json:"displayName,omitempty"`
	Name        Name    `json:"name,omitzero"`
	Emails      []Email `json:"emails,omitempty"`
	Active      bool    `json:"active"`
}

// Name holds the components of a user's name.
type Name struct {
	Formatted  string `json:"formatted,omitempty"`
	GivenName  string `json:"givenName,omitempty"`
	FamilyName string `json:"familyName,omitempty"`
}

// Email is one address of a user.
type Email struct {
	Value   string `json:"value"`
	Type    string `json:"type,omitempty"`
	Primary bool   `json:"primary,omitempty"`
}

// Group is a group (RFC 7643 §4.2).
type Group struct {
	Meta
	ExternalID, DisplayName string
	Members                 map[string]bool // user IDs; nil if they were not read

	memberScans int
}

// FullName returns the name to show for the user, or "".
func (u User) FullName() string {
	return cmp.Or(u.DisplayName, u.Name.Formatted, strings.TrimSpace(u.Name.GivenName+" "+u.Name.FamilyName))
}

// Addresses returns the candidates for the account's email address, the best first.
func (u User) Addresses() []string {
	var primary, work, other []string
	for _, e := range u.Emails {
		switch {
		case e.Primary:
			primary = append(primary, e.Value)
		case strings.EqualFold(e.Type, "work"):
			work = append(work, e.Value)
		default:
			other = append(other, e.Value)
		}
	}
	return slices.Concat(primary, work, []string{u.UserName}, other)
}

// resource is what requests modify and responses show.
type resource interface {
	// apply performs one operation with a path. Unsupported attributes are ignored, because a
	// refusal would also discard a deactivation in the same request.
	apply(op string, target path, value any) error
	validate() error
	// render returns the attributes, and the part that the server assigns.
	render() (map[string]any, Meta)
}

// applyOperation performs an add, replace or remove (RFC 7644 §3.5.2). Without a path, the value is
// an object whose keys are paths.
func applyOperation(r resource, op, pathText string, value any) error {
	if op = strings.ToLower(op); op != "add" && op != "replace" && op != "remove" {
		return invalid("invalidSyntax", "op must be add, replace or remove")
	}
	if pathText != "" {
		target, err := parsePath(pathText)
		if err != nil {
			return err
		}
		return r.apply(op, target, value)
	}
	attributes, ok := value.(map[string]any)
	if op == "remove" {
		return invalid("noTarget", "remove requires a path")
	} else if !ok {
		return invalid("invalidValue", "without a path, the value must be an object")
	}
	for _, key := range slices.Sorted(maps.Keys(attributes)) {
		if target, err := parsePath(key); err == nil { // other keys are not supported attributes
			if err := r.apply(op, target, attributes[key]); err != nil {
				return err
			}
		}
	}
	return nil
}

// setString assigns a string attribute. remove and null clear it.
func setString(field *string, name, op string, value any) error {
	if number, ok := value.(json.Number); ok { // employee numbers as externalId
		value = number.String()
	}
	text, ok := value.(string)
	switch {
	case op == "remove" || value == nil:
		text = ""
	case !ok || len(text) > maxValueBytes || strings.ContainsRune(text, 0):
		return invalid("invalidValue", name+" must be a string of at most 512 bytes")
	}
	*field = text
	return nil
}

// setBool assigns a boolean attribute. Entra ID sends "True" and "False" as strings.
func setBool(field *bool, name string, value any) error {
	text, _ := value.(string)
	switch {
	case value == true || strings.EqualFold(text, "true"):
		*field = true
	case value == false || strings.EqualFold(text, "false"):
		*field = false
	case value != nil:
		return invalid("invalidValue", name+" must be true or false")
	}
	return nil
}

// readObjects returns the objects of a complex value, with keys in lower case. A single object
// stands for a list of one.
func readObjects(name string, value any) (out []map[string]any, _ error) {
	list, ok := value.([]any)
	if !ok && value != nil {
		list = []any{value}
	}
	for _, element := range list {
		object, ok := element.(map[string]any)
		if !ok {
			return nil, invalid("invalidValue", name+" must hold objects")
		}
		folded := make(map[string]any, len(object))
		for key, v := range object {
			folded[strings.ToLower(key)] = v
		}
		out = append(out, folded)
	}
	return out, nil
}

func (u *User) apply(op string, target path, value any) error {
	switch target.attribute {
	case "externalid":
		return setString(&u.ExternalID, "externalId", op, value)
	case "username":
		return setString(&u.UserName, "userName", op, value)
	case "displayname":
		return setString(&u.DisplayName, "displayName", op, value)
	case "active":
		if op == "remove" {
			value = false
		}
		return setBool(&u.Active, "active", value)
	case "name":
		return u.Name.apply(op, target.sub, value)
	case "emails":
		return u.applyEmails(op, target, value)
	}
	return nil
}

func (n *Name) apply(op, sub string, value any) error {
	fields := map[string]*string{"formatted": &n.Formatted, "givenname": &n.GivenName, "familyname": &n.FamilyName}
	if sub != "" {
		value = map[string]any{sub: value}
	} else if op == "remove" || value == nil {
		*n = Name{}
		return nil
	}
	objects, err := readObjects("name", value)
	for _, object := range objects {
		for key, v := range object {
			if field := fields[key]; field != nil && err == nil {
				err = setString(field, "name."+key, op, v)
			}
		}
	}
	return err
}

func (e *Email) assign(op string, object map[string]any) (err error) {
	for key, value := range object {
		switch {
		case err != nil:
		case key == "value":
			err = setString(&e.Value, "emails.value", op, value)
		case key == "type":
			err = setString(&e.Type, "emails.type", op, value)
		case key == "primary" && op == "remove":
			e.Primary = false
		case key == "primary":
			err = setBool(&e.Primary, "emails.primary", value)
		}
	}
	return err
}

func (e Email) matches(filter *Filter) bool { return filter.matchElement(ByEmail, describeEmail(e)) }

func (u *User) applyEmails(op string, target path, value any) error {
	if target.sub != "" {
		value = map[string]any{target.sub: value}
	} else if op == "remove" {
		u.Emails = slices.DeleteFunc(u.Emails, func(e Email) bool { return e.matches(target.filter) })
		return nil
	}
	objects, err := readObjects("emails", value)
	if err != nil {
		return err
	}
	if target.filter != nil && len(objects) > maxEmails {
		return errTooManyEmails
	}
	if target.filter == nil && target.sub == "" && op == "replace" {
		u.Emails = nil
	}
	for _, object := range objects {
		selected := u.selectEmails(target, object)
		if selected == nil && op != "remove" {
			selected = []int{len(u.Emails)}
			if err := u.appendEmail(target.filter); err != nil {
				return err
			}
		}
		for _, i := range selected {
			if err := u.Emails[i].assign(op, object); err != nil {
				return err
			}
			for j := range u.Emails { // RFC 7644 §3.5.2: a new primary value replaces the old one
				u.Emails[j].Primary = u.Emails[j].Primary && (j == i || !u.Emails[i].Primary)
			}
		}
	}
	u.Emails = slices.DeleteFunc(u.Emails, func(e Email) bool { return e.Value == "" })
	return nil
}

// selectEmails returns the indexes of the addresses to which an object is assigned.
func (u *User) selectEmails(target path, object map[string]any) (selected []int) {
	for i, e := range u.Emails {
		if target.filter == nil {
			if target.sub != "" || e.Value == object["value"] && e.Type == cmp.Or(object["type"], any("")) {
				return []int{i}
			}
		} else if e.matches(target.filter) {
			selected = append(selected, i)
		}
	}
	return selected
}

// appendEmail adds the address that a filter describes, because Entra ID also sends replace for
// emails[type eq "work"].value when there is none.
func (u *User) appendEmail(filter *Filter) error {
	if len(u.Emails) >= maxEmails {
		return errTooManyEmails
	}
	var email Email
	required := map[string]any{}
	if filter != nil && !filter.collectEqualities(required) {
		return invalid("noTarget", "no email address matches the path")
	}
	_ = email.assign("add", required) // an unusable value stays unassigned
	u.Emails = append(u.Emails, email)
	return nil
}

func (u *User) validate() error {
	if strings.TrimSpace(u.UserName) == "" {
		return invalid("invalidValue", "userName is required")
	}
	return nil
}

func (u *User) render() (out map[string]any, _ Meta) {
	text, _ := json.Marshal(u) // strings and booleans
	_ = json.Unmarshal(text, &out)
	return out, u.Meta
}

func (g *Group) apply(op string, target path, value any) error {
	switch target.attribute {
	case "externalid":
		return setString(&g.ExternalID, "externalId", op, value)
	case "displayname":
		return setString(&g.DisplayName, "displayName", op, value)
	case "members":
		return g.applyMembers(op, target, value)
	}
	return nil
}

// applySelectedMembers removes or replaces the members that the filter of a path selects.
func (g *Group) applySelectedMembers(op string, target path, value any) error {
	var selected []string
	for _, lookup := range target.filter.PlanLookups(ByMember) {
		selected = append(selected, lookup.Value)
	}
	if selected == nil {
		if g.memberScans++; g.memberScans > maxMemberScans {
			return invalid("tooMany", "a request can have 10 paths that select members other than by value eq")
		}
		selected = slices.Collect(maps.Keys(g.Members))
	}
	selected = slices.DeleteFunc(selected, func(id string) bool {
		return !g.Members[id] || !target.filter.matchElement(ByMember, describeMember(id))
	})
	if op == "replace" && len(selected) == 0 {
		return invalid("noTarget", "no member matches the path")
	}
	if op != "add" {
		for _, id := range selected {
			delete(g.Members, id)
		}
	}
	if op == "remove" {
		return nil
	}
	if target.sub != "" {
		value = map[string]any{target.sub: value}
	}
	return g.applyMembers("add", path{}, value)
}

func (g *Group) applyMembers(op string, target path, value any) error {
	switch {
	case target.sub != "" && target.sub != "value": // not stored
		return nil
	case target.filter != nil && !target.filter.comparesOnly("value", "type"): // or a removal would silently do nothing
		return invalid("invalidPath", "members can be selected by value and type")
	case target.filter != nil:
		return g.applySelectedMembers(op, target, value)
	case target.sub != "":
		return invalid("invalidPath", `members.value needs a filter, as in members[value eq "ID"].value`)
	}
	members, err := readObjects("members", value)
	if err != nil {
		return err
	}
	// Entra ID lists the members to remove in the value, which RFC 7644 §3.5.2.2 does not define.
	if op == "replace" || op == "remove" && value == nil {
		clear(g.Members)
	}
	for _, member := range members {
		var id string
		if setString(&id, "", "add", member["value"]) != nil || id == "" {
			return invalid("invalidValue", "each member needs a user ID as its value")
		}
		if op == "remove" {
			delete(g.Members, id)
		} else {
			g.Members[id] = true
		}
	}
	return nil
}

func (g *Group) validate() error {
	if strings.TrimSpace(g.DisplayName) == "" {
		return invalid("invalidValue", "displayName is required")
	}
	return nil
}

func (g *Group) render() (map[string]any, Meta) {
	members := make([]any, 0, len(g.Members))
	for _, id := range slices.Sorted(maps.Keys(g.Members)) {
		members = append(members, map[string]any{"value": id})
	}
	out := map[string]any{"displayName": g.DisplayName, "members": members}
	if g.ExternalID != "" {
		out["externalId"] = g.ExternalID
	}
	return out, g.Meta
}
