// Package scim implements the SCIM 2.0 protocol (RFC 7644) for users and groups, including the
// deviations of Entra ID and Okta.
//
// Authenticate a request, then pass it to a [Handler] with the stores of that client.
//
// Guarantees:
//   - A request is applied completely or not at all.
//   - Unsupported attributes, including passwords and roles, are ignored and reach no store.
package scim

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
)

const (
	// Prefix is the path of the base URL.
	Prefix = "/scim/v2"

	maxBodyBytes  = 8 << 20 // Okta replaces all members of a group in one request
	maxOperations = 10_000
	maxPageSize   = 200
)

// Query selects a page of resources.
type Query struct {
	Filter        *Filter
	Offset, Limit int
	WithMembers   bool
}

// Store holds the users or the groups of one client. An *Error reaches the client; any other error
// becomes a 503.
type Store[T any] interface {
	// List returns a page in a stable order, and the number of all matches.
	List(context.Context, Query) (page []T, total int, err error)
	Create(context.Context, T) (T, error)
	// Update changes a resource atomically. It may call change more than once.
	Update(ctx context.Context, id string, change func(*T) error) (T, error)
	Delete(ctx context.Context, id string) error
}

// Error is an error response (RFC 7644 §3.12).
type Error struct {
	Status       int
	Type, Detail string
}

// ErrNotFound is the error for an unknown resource.
var ErrNotFound = &Error{Status: http.StatusNotFound, Detail: "no such resource"}

func invalid(scimType, detail string) *Error { return &Error{http.StatusBadRequest, scimType, detail} }

// Error implements error.
func (e *Error) Error() string { return e.Detail }

// WriteError sends an error response, and returns its status.
func WriteError(w http.ResponseWriter, err error) int {
	e := &Error{Status: http.StatusServiceUnavailable, Detail: "the identity service is temporarily unavailable"}
	errors.As(err, &e)
	body := map[string]any{"schemas": []string{"urn:ietf:params:scim:api:messages:2.0:Error"}, "status": strconv.Itoa(e.Status), "detail": e.Detail}
	if e.Type != "" {
		body["scimType"] = e.Type
	}
	if e.Status == http.StatusUnauthorized {
		w.Header().Set("WWW-Authenticate", "Bearer")
	}
	if e.Status == http.StatusTooManyRequests {
		w.Header().Set("Retry-After", "1")
	}
	writeJSON(w, e.Status, body)
	return e.Status
}

func writeJSON(w http.ResponseWriter, status int, body any) {
	w.Header().Set("Content-Type", "application/scim+json")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(body) // the client may have disconnected
}

// Handler serves the requests of one authenticated client.
type Handler struct {
	Users  Store[User]
	Groups Store[Group]
}

// Serve answers a request, or returns the error for WriteError.
func (h Handler) Serve(w http.ResponseWriter, r *http.Request) error {
	collection, id, _ := strings.Cut(strings.Trim(strings.TrimPrefix(r.URL.Path, Prefix), "/"), "/")
	var err error
	switch strings.ToLower(collection) {
	case "users":
		err = endpoint[User, *User]{
			store: h.Users, name: "User", schema: userSchema,
			// A replacement without active must not enable a user.
			reset: func(u *User) { *u = User{Meta: u.Meta, Active: u.Active || u.ID == ""} },
		}.serve(w, r, id)
	case "groups":
		err = endpoint[Group, *Group]{
			store: h.Groups, name: "Group", schema: groupSchema,
			reset: func(g *Group) { *g = Group{Meta: g.Meta, Members: map[string]bool{}} },
		}.serve(w, r, id)
	case "serviceproviderconfig", "schemas", "resourcetypes":
		err = serveDiscovery(w, r)
	case "bulk", "me", ".search":
		err = &Error{Status: http.StatusNotImplemented, Detail: collection + " is not supported"}
	default:
		err = ErrNotFound
	}
	return err
}

// endpoint serves one resource type.
type endpoint[T any, P interface {
	*T
	resource
}] struct {
	store        Store[T]
	name, schema string
	reset        func(*T) // prepares a resource to receive all its attributes
}

func (e endpoint[T, P]) serve(w http.ResponseWriter, r *http.Request, id string) error {
	switch {
	case len(id) > 64 || strings.ContainsFunc(id, func(c rune) bool { return c <= ' ' || c > '~' }):
		return ErrNotFound
	case r.Method == http.MethodGet:
		return e.read(w, r, id)
	case r.Method == http.MethodPost && id == "", r.Method == http.MethodPut && id != "":
		return e.write(w, r, id)
	case r.Method == http.MethodPatch && id != "":
		return e.patch(w, r, id)
	case r.Method == http.MethodDelete && id != "":
		if err := e.store.Delete(r.Context(), id); err != nil {
			return err
		}
		w.WriteHeader(http.StatusNoContent)
		return nil
	}
	return &Error{Status: http.StatusMethodNotAllowed, Detail: "the method is not supported for this path"}
}

func (e endpoint[T, P]) read(w http.ResponseWriter, r *http.Request, id string) error {
	// A filter that cannot be decoded must not be dropped, because the client would take any user for a match.
	parameters, err := url.ParseQuery(strings.ReplaceAll(r.URL.RawQuery, ";", "%3B"))
	if err != nil {
		return invalid("invalidFilter", "the query is not correctly percent-encoded")
	}
	filter, err := parseFilter(parameters.Get("filter"))
	if err != nil {
		return err
	}
	start, limit := 1, 100
	for name, field := range map[string]*int{"startIndex": &start, "count": &limit} {
		if text := parameters.Get(name); text != "" {
			if *field, err = strconv.Atoi(text); err != nil {
				return invalid("invalidValue", name+" must be an integer")
			}
		}
	}
	query := Query{Filter: filter, Offset: max(start, 1) - 1, Limit: min(max(limit, 0), maxPageSize), WithMembers: isReturned(r, "members")}
	if id != "" {
		query.Filter, query.Offset, query.Limit = &Filter{op: "eq", attribute: ByID, value: id}, 0, 1
	}
	page, total, err := e.store.List(r.Context(), query)
	if err != nil {
		return err
	}
	resources := make([]map[string]any, len(page))
	for i := range page {
		resources[i], _ = e.render(r, &page[i])
	}
	switch {
	case id == "":
		writeJSON(w, http.StatusOK, map[string]any{
			"schemas":      []string{"urn:ietf:params:scim:api:messages:2.0:ListResponse"},
			"totalResults": total, "startIndex": query.Offset + 1, "itemsPerPage": len(page), "Resources": resources,
		})
	case len(page) == 0:
		return ErrNotFound
	default:
		writeJSON(w, http.StatusOK, resources[0])
	}
	return nil
}

// write creates a resource, or replaces the one with the ID.
func (e endpoint[T, P]) write(w http.ResponseWriter, r *http.Request, id string) error {
	var attributes map[string]any
	err := readBody(w, r, &attributes)
	if err != nil {
		return err
	}
	replace := func(value *T) error {
		e.reset(value)
		if err := applyOperation(P(value), "replace", "", attributes); err != nil {
			return err
		}
		return P(value).validate()
	}
	var value T
	status := http.StatusOK
	if id != "" {
		value, err = e.store.Update(r.Context(), id, replace)
	} else if err = replace(&value); err == nil {
		status = http.StatusCreated
		value, err = e.store.Create(r.Context(), value)
	}
	if err != nil {
		return err
	}
	body, location := e.render(r, &value)
	w.Header().Set("Location", location)
	writeJSON(w, status, body)
	return nil
}

func (e endpoint[T, P]) patch(w http.ResponseWriter, r *http.Request, id string) error {
	var request struct {
		Operations []struct {
			Op, Path string
			Value    any
		}
	}
	if err := readBody(w, r, &request); err != nil {
		return err
	}
	if n := len(request.Operations); n == 0 || n > maxOperations {
		return invalid("invalidSyntax", "Operations must hold 1 to 10000 operations")
	}
	value, err := e.store.Update(r.Context(), id, func(value *T) error {
		for _, operation := range request.Operations {
			if err := applyOperation(P(value), operation.Op, operation.Path, operation.Value); err != nil {
				return err
			}
		}
		return P(value).validate()
	})
	if err != nil {
		return err
	}
	if e.schema == groupSchema && !r.URL.Query().Has("attributes") { // a member list can be large
		w.WriteHeader(http.StatusNoContent)
		return nil
	}
	body, _ := e.render(r, &value)
	writeJSON(w, http.StatusOK, body)
	return nil
}

func readBody(w http.ResponseWriter, r *http.Request, into any) error {
	decoder := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxBodyBytes))
	decoder.UseNumber()
	err := decoder.Decode(into)
	if err == nil {
		if _, err = decoder.Token(); errors.Is(err, io.EOF) {
			return nil
		}
	}
	if errors.As(err, new(*http.MaxBytesError)) {
		return &Error{Status: http.StatusRequestEntityTooLarge, Detail: "the request body exceeds 8 MiB"}
	}
	return invalid("invalidSyntax", "the request body is not a JSON object of the expected form")
}

// isReturned reports whether a request's attributes and excludedAttributes (RFC 7644 §3.9) select a
// top-level attribute. Asking for a sub-attribute selects its parent.
func isReturned(r *http.Request, attribute string) bool {
	lists := func(parameter string, withSub bool) bool {
		return slices.ContainsFunc(strings.Split(parameter, ","), func(text string) bool {
			p, err := parsePath(text)
			return err == nil && strings.EqualFold(p.attribute, attribute) && (withSub || p.sub == "")
		})
	}
	if r.URL.RawQuery == "" {
		return true
	}
	query := r.URL.Query()
	if wanted := query.Get("attributes"); wanted != "" {
		return lists(wanted, true)
	}
	return !lists(query.Get("excludedAttributes"), false)
}

// selectSubAttributes removes from a complex attribute the sub-attributes that a request does not select.
func selectSubAttributes(query url.Values, attribute string, value any) {
	wanted, listed := query.Get("attributes"), map[string]bool{}
	for text := range strings.SplitSeq(cmp.Or(wanted, query.Get("excludedAttributes")), ",") {
		if p, err := parsePath(text); err == nil && strings.EqualFold(p.attribute, attribute) {
			listed[strings.ToLower(p.sub)] = true
		}
	}
	if len(listed) == 0 || listed[""] {
		return
	}
	elements, isMultiValued := value.([]any)
	if !isMultiValued {
		elements = []any{value}
	}
	for _, element := range elements {
		if fields, ok := element.(map[string]any); ok {
			maps.DeleteFunc(fields, func(name string, _ any) bool { return listed[strings.ToLower(name)] != (wanted != "") })
		}
	}
}

func (e endpoint[T, P]) render(r *http.Request, value P) (_ map[string]any, location string) {
	attributes, meta := value.render()
	for name := range attributes {
		if !isReturned(r, name) {
			delete(attributes, name)
		} else if r.URL.RawQuery != "" {
			selectSubAttributes(r.URL.Query(), name, attributes[name])
		}
	}
	location = "https://" + r.Host + Prefix + "/" + e.name + "s/" + meta.ID
	attributes["schemas"], attributes["id"] = []string{e.schema}, meta.ID
	attributes["meta"] = map[string]string{
		"resourceType": e.name, "location": location,
		"created": meta.Created.UTC().Format(time.RFC3339), "lastModified": meta.Modified.UTC().Format(time.RFC3339),
	}
	return attributes, location
}
