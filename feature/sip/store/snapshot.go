package store

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/feature/sip/dialplan"
)

// Snapshot is one revision of the settings, with decrypted passwords. It is immutable, and its
// lists are sorted by name.
type Snapshot struct {
	Revision int64
	Trunks   []Trunk // includes disabled trunks
	Routes   []Route
	Accounts []Account // includes disabled accounts
	Policy   Policy
	Access   Access
	Blocks   []Block // may include expired blocks

	Extensions []Extension // includes suspended extensions
	Calling    Calling

	Applications []ApplicationLimits // of those that do not have the policy's defaults

	// Replaced is closed when Store.Snapshot returns a newer snapshot.
	Replaced chan struct{}

	rows []*settingRow // for the next change and the local copies
}

// Trunk returns the enabled trunk with the given name.
func (s *Snapshot) Trunk(name string) (Trunk, bool) {
	return s.findTrunk(func(t Trunk) bool { return t.Name == name })
}

// TrunkByUsername returns the enabled trunk with the given InboundUsername. No account has the
// same user name.
func (s *Snapshot) TrunkByUsername(username string) (Trunk, bool) {
	return s.findTrunk(func(t Trunk) bool { return username != "" && t.InboundUsername == username })
}

func (s *Snapshot) findTrunk(match func(Trunk) bool) (Trunk, bool) {
	for _, t := range s.Trunks {
		if !t.Disabled && match(t) {
			return t, true
		}
	}
	return Trunk{}, false
}

// Normalize returns a number that a trunk has sent in E.164 format, or unchanged if it is not a
// telephone number. The trunk may be "".
func (s *Snapshot) Normalize(trunk, number string) string {
	t, _ := s.Trunk(trunk)
	return dialplan.Normalize(number, cmp.Or(t.Region, s.Policy.Region))
}

// InboundRoute returns the route of a call from a trunk, which may be "". called lists the user
// parts to try in order, as received: Request-URI, To, Diversion. The route "*" matches last.
func (s *Snapshot) InboundRoute(trunk string, called ...string) (Route, bool) {
	var candidates []string
	for _, number := range called {
		candidates = append(candidates, s.Normalize(trunk, number), number, "+"+number)
	}
	for _, number := range append(candidates, "*") {
		var general *Route
		for i, r := range s.Routes {
			switch {
			case r.Direction != Inbound || r.Number != number:
			case slices.Contains(r.Trunks, trunk):
				return r, true
			case len(r.Trunks) == 0:
				general = &s.Routes[i]
			}
		}
		if general != nil {
			return *general, true
		}
	}
	return Route{}, false
}

// DialInRoutes returns the inbound routes to show on meeting pages and in invitations: those with
// an E.164 number that are neither unlisted nor bound to one meeting.
func (s *Snapshot) DialInRoutes() []Route {
	var routes []Route
	for _, r := range s.Routes {
		if r.Direction == Inbound && !r.Unlisted && r.Meeting == "" && strings.HasPrefix(r.Number, "+") {
			routes = append(routes, r)
		}
	}
	return routes
}

// OutboundTrunks returns the enabled trunks of the outbound route with the longest matching prefix,
// in the order in which to try them.
func (s *Snapshot) OutboundTrunks(e164 string) []Trunk {
	var best Route
	for _, r := range s.Routes {
		if r.Direction == Outbound && strings.HasPrefix(e164, r.Number) && len(r.Number) > len(best.Number) {
			best = r
		}
	}
	return s.listEnabledTrunks(best)
}

// FindExtensionTrunks is OutboundTrunks for an extension. It reports whether a route's pattern matches.
func (s *Snapshot) FindExtensionTrunks(extension string) ([]Trunk, bool) {
	best, longest := Route{}, 0
	for _, r := range s.Routes {
		prefix := strings.TrimRight(r.Number, "X")
		if r.Direction == Outbound && len(r.Number) == len(extension) && strings.HasPrefix(extension, prefix) && len(prefix) > longest {
			best, longest = r, len(prefix)
		}
	}
	return s.listEnabledTrunks(best), longest > 0
}

func (s *Snapshot) listEnabledTrunks(r Route) (trunks []Trunk) {
	for _, name := range r.Trunks {
		if t, ok := s.Trunk(name); ok {
			trunks = append(trunks, t)
		}
	}
	return trunks
}

// DialString returns the user part of the Request-URI for a call through a trunk.
func (s *Snapshot) DialString(t Trunk, n dialplan.Number) string {
	return t.DialPrefix + n.Format(t.NumberFormat, cmp.Or(t.Region, s.Policy.Region))
}

// FindBlock returns an active block of a user, or of a prefix of an E.164 number.
func (s *Snapshot) FindBlock(kind, value string, now time.Time) (Block, bool) {
	for _, b := range s.Blocks {
		if b.Kind == kind && b.ActiveAt(now) &&
			(b.Value == value || kind != BlockUser && strings.HasPrefix(value, b.Value)) {
			return b, true
		}
	}
	return Block{}, false
}
