package store

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/feature/sip/dialplan"
)

// Extension makes a user of the identity service callable. A user has at most one.
type Extension struct {
	Extension   string `json:"extension,omitempty" doc:"2 to 6 digits."`
	User        string `json:"user" doc:"ID of the user whose web clients and phone accounts ring."`
	Number      string `json:"number,omitempty" doc:"The user's public number, which is also the caller ID of their calls."`
	DisplayName string `json:"displayName,omitempty" doc:"Name that colleagues see when the user calls."`
	UserState   string `json:"userState,omitempty" readOnly:"true" doc:"active, or why the extension is suspended: disabled, deleted or unknown. Ignored in a request."`
}

// SelectEditable returns the extension without its user's state, for its ETag.
func (e Extension) SelectEditable() any {
	e.UserState = ""
	return e
}

// IsEnabled reports whether the user is active.
func (e Extension) IsEnabled() bool { return e.UserState == UserActive }

// FindExtension returns the extension, in any state, that has the called digits or public number. The
// trunk, which may be "", determines the national format.
func (s *Snapshot) FindExtension(trunk, called string) (Extension, bool) {
	if len(s.Extensions) == 0 || called == "" {
		return Extension{}, false
	}
	number, international := s.Normalize(trunk, called), "+"+called
	digits, _ := dialplan.ParseExtension(called, "")
	return s.findExtension(func(e Extension) bool {
		return e.Extension == digits || e.Number == number || e.Number == international
	})
}

// ExtensionOfUser returns the extension of an active user.
func (s *Snapshot) ExtensionOfUser(user string) (Extension, bool) {
	return s.findExtension(func(e Extension) bool { return e.User == user && e.IsEnabled() })
}

func (s *Snapshot) findExtension(match func(Extension) bool) (Extension, bool) {
	if i := slices.IndexFunc(s.Extensions, match); i >= 0 {
		return s.Extensions[i], true
	}
	return Extension{}, false
}

// Save creates or replaces an extension. UserState is taken only with a new User.
func (e Extension) Save(ctx context.Context, s *Store, checks ...Check) error {
	return s.changeSettings(ctx, func(tx *settingsTx, current *Snapshot) error {
		stored, exists := current.findExtension(func(o Extension) bool { return o.Extension == e.Extension })
		if !exists && len(current.Extensions) >= maxEntries {
			return conflictf("there are already %d extensions", maxEntries)
		}
		if e.User == stored.User {
			e.UserState = stored.UserState
		}
		e.Number = current.Normalize("", e.Number)
		if err := e.validate(current); err != nil {
			return err
		}
		return s.writeSetting(tx, kindExtension, e.Extension, e, passwords{})
	}, checks...)
}

// Delete deletes the extension with the same digits.
func (e Extension) Delete(ctx context.Context, s *Store) error {
	return s.changeSettings(ctx, func(tx *settingsTx, _ *Snapshot) error { return removeSetting(tx, kindExtension, e.Extension) })
}

func (e Extension) validate(current *Snapshot) error {
	var p problems
	_, err := dialplan.ParseExtension(e.Extension, "")
	p.require(len(e.Extension) >= 2 && consistsOf(e.Extension, digits, maxNameBytes) && !errors.Is(err, dialplan.ErrInvalid),
		"extension must be 2 to 6 digits, so that it is neither a meeting code nor a public number")
	p.require(e.User != "", "user must be the ID of a user")
	_, err = dialplan.Parse(e.Number, "")
	p.require(e.Number == "" || err == nil, "number must be a telephone number such as +442079460123")
	p.requireText("displayName", e.DisplayName)
	if err := p.err(); err != nil {
		return err
	}
	for _, other := range current.Extensions {
		switch {
		case other.Extension == e.Extension:
		case other.User == e.User:
			return conflictf("the user already has the extension %s", other.Extension)
		case e.Number != "" && other.Number == e.Number:
			return conflictf("extension %s already has the number %s", other.Extension, e.Number)
		}
	}
	if err := e.checkRoutes(current.Routes...); err != nil {
		return err
	}
	if account, ok := current.FindAccount(e.Extension); ok {
		if err := e.checkAccount(account); err != nil {
			return err
		}
	}
	return e.checkEmergency(current)
}

func (e Extension) checkRoutes(routes ...Route) error {
	for _, r := range routes {
		switch {
		case r.Direction == Inbound && (r.Number == e.Extension || r.Number == e.Number):
			return conflictf("route %q and extension %s would both have the number %s", r.Name, e.Extension, r.Number)
		case r.Direction == Outbound && len(r.Number) == len(e.Extension) && strings.HasPrefix(e.Extension, strings.TrimRight(r.Number, "X")):
			return conflictf("route %q sends %s to a PBX, which includes extension %s", r.Name, r.Number, e.Extension)
		}
	}
	return nil
}

func (e Extension) checkAccount(a Account) error {
	if a.Username == e.Extension && a.User != e.User {
		return conflictf("account %q and extension %s must belong to the same user", a.Username, e.Extension)
	}
	return nil
}

func (e Extension) checkEmergency(settings *Snapshot) error {
	if number, ok := settings.parseReservedNumber(e.Extension); ok {
		return conflictf("extension %s would dial the emergency number %s", e.Extension, number)
	}
	return nil
}

// checkExtensions returns the first error that check reports.
func (s *Snapshot) checkExtensions(check func(Extension) error) error {
	for _, e := range s.Extensions {
		if err := check(e); err != nil {
			return err
		}
	}
	return nil
}

// saveExtensions is the part of Save for extensions.
func (states UserStates) saveExtensions(s *Store, tx *settingsTx, current *Snapshot) error {
	return current.checkExtensions(func(e Extension) error {
		switch state := states[e.User]; state {
		case "", e.UserState:
			return nil
		case UserGone:
			return removeSetting(tx, kindExtension, e.Extension)
		default:
			e.UserState = cleanText(state)
			return s.writeSetting(tx, kindExtension, e.Extension, e, passwords{})
		}
	})
}
