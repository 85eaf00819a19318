package xmpp

import (
	"cmp"
	"context"
	"maps"
	"strings"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/content/xmpp/component"
	"github.com/sotto-edge/sotto/feature/messaging/xmpplink"
)

const (
	maxResources = 32 // of a contact
	// recheckInterval is how soon a change of the policy, or of an address, affects unchanged presence.
	recheckInterval = 5 * time.Minute
)

// announcement is what a contact has been told on this connection.
type announcement struct {
	route
	state   string // of the user, even if it was withheld
	allowed bool
	checked time.Time
}

// contactPresence is what a contact has sent to one user.
type contactPresence struct {
	resources         map[string]string // states by resourcepart
	approved          bool              // the user's subscription
	probed, requested bool              // and not yet answered
}

// presenceTracker exchanges the presence of the pairs that share it (RFC 6121 §3, §4). It ignores
// all other presence, and does not answer other probes.
type presenceTracker struct {
	conn  *component.Conn
	store *conversationStore

	// Owned by the caller of exchangePresence.
	announced map[xmpplink.Pair]announcement
	changed   []xmpplink.Subscription // not yet stored

	mu       sync.Mutex
	contacts map[route]*contactPresence
}

func newPresenceTracker(conn *component.Conn, store *conversationStore) *presenceTracker {
	return &presenceTracker{conn: conn, store: store, announced: map[xmpplink.Pair]announcement{}, contacts: map[route]*contactPresence{}}
}

// newRequest returns a probe or a subscription stanza, which is from the bare address.
func (r route) newRequest(kind string) component.Element {
	return component.NewElement("", "presence", "type", kind, "from", r.user.String(), "to", r.contact.String())
}

func (r route) newPresence(state string) component.Element {
	presence := component.NewElement("", "presence", "from", r.user.String()+userResource, "to", r.contact.String())
	if state == wire.Away {
		return presence.WithChildren(component.Element{Name: "show", Text: "away"})
	} else if state != wire.Active {
		presence.Attributes = append(presence.Attributes, "type", "unavailable")
	}
	return presence
}

// recordPresence reports whether the user shares presence with the sender.
func (t *presenceTracker) recordPresence(r route, stanza component.Element) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	contact := t.contacts[r]
	_, resource, _ := strings.Cut(stanza.Attr("from"), "/")
	switch kind, show := stanza.Attr("type"), stanza.FindChild(component.NSAccept, "show").Text; {
	case contact == nil:
		return false
	case kind == "probe":
		contact.probed = true
	case kind == "subscribe":
		contact.requested = true
	case kind == "subscribed":
		contact.approved = true
	case kind == "unavailable" && resource != "":
		delete(contact.resources, resource)
	case kind == "unavailable", kind == "unsubscribed", kind == "error":
		clear(contact.resources)
		contact.approved = contact.approved && kind != "unsubscribed"
	case kind != "" || len(contact.resources) >= maxResources && contact.resources[resource] == "":
	case show == "" || show == "chat":
		contact.resources[resource], contact.approved = wire.Active, true
	default:
		contact.resources[resource], contact.approved = wire.Away, true
	}
	return true
}

// pollContact returns the best state of a contact's resources, and the answers that it awaits.
func (t *presenceTracker) pollContact(a announcement, wasApproved bool) (state string, approved bool, answers []component.Element) {
	t.mu.Lock()
	defer t.mu.Unlock()
	contact := t.contacts[a.route]
	if contact == nil || !a.allowed {
		return wire.Offline, wasApproved, nil
	}
	for _, state = range contact.resources {
		if state == wire.Active {
			break
		}
	}
	if contact.requested {
		answers = append(answers, a.newRequest("subscribed"))
	}
	if contact.requested || contact.probed {
		answers = append(answers, a.newPresence(a.state))
	}
	contact.requested, contact.probed = false, false
	return cmp.Or(state, wire.Offline), contact.approved, answers
}

func (t *presenceTracker) followContact(r route, approved bool) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.contacts[r] = &contactPresence{resources: map[string]string{}, approved: approved}
}

func (t *presenceTracker) exchangePresence(ctx context.Context) (failure error) {
	subscriptions, err := xmpplink.ExchangePresence.Call(ctx, t.store.env.Core, t.changed)
	if err != nil {
		return err
	}
	t.changed = nil
	ended := maps.Clone(t.announced)
	for _, s := range subscriptions {
		delete(ended, s.Pair)
		failure = cmp.Or(failure, t.applySubscription(ctx, s))
	}
	for pair := range ended {
		t.endAnnouncement(pair)
	}
	return failure
}

func (t *presenceTracker) applySubscription(ctx context.Context, s xmpplink.Subscription) error {
	if last := t.announced[s.Pair]; s.Pending || s.UserState != last.state || time.Since(last.checked) > recheckInterval {
		if err := t.announceUser(ctx, s); err != nil {
			return err
		}
	}
	state, approved, answers := t.pollContact(t.announced[s.Pair], s.Approved)
	if s.Pending || state != s.ContactState || approved != s.Approved {
		s.ContactState, s.Approved = state, approved
		t.changed = append(t.changed, s)
	}
	if len(answers) == 0 {
		return nil
	}
	return t.conn.Send(answers...)
}

func (t *presenceTracker) announceUser(ctx context.Context, s xmpplink.Subscription) error {
	c, err := t.store.openConversation(ctx, t.store.selectUser(s.User), s.Contact, false)
	if err != nil && findRefusal(err) == nil {
		return err
	}
	routable := t.store.checkRoute(c.route) == nil
	next := announcement{route: c.route, state: s.UserState, allowed: s.Shared && err == nil && routable, checked: time.Now()}
	if !next.allowed || next.route != t.announced[s.Pair].route {
		t.endAnnouncement(s.Pair)
	}
	last := t.announced[s.Pair]
	t.announced[s.Pair] = next
	if next.allowed && !last.allowed {
		t.followContact(c.route, s.Approved)
	}
	switch presence := c.newPresence(next.state); {
	case s.Pending && !s.Shared && routable:
		return t.conn.SendConfirmed(c.newRequest("unsubscribed"), c.newRequest("unsubscribe"))
	case !next.allowed:
	case s.Pending:
		return t.conn.SendConfirmed(c.newRequest("subscribed"), c.newRequest("subscribe"), presence)
	case !last.allowed && s.Approved: // a server answers an earlier probe by denying the pending request
		return t.conn.Send(presence, c.newRequest("probe"))
	case !last.allowed || next.state != last.state:
		return t.conn.Send(presence)
	}
	return nil
}

func (t *presenceTracker) endAnnouncement(pair xmpplink.Pair) {
	if last := t.announced[pair]; last.allowed {
		t.mu.Lock()
		delete(t.contacts, last.route)
		t.mu.Unlock()
		_ = t.conn.Send(last.newPresence(wire.Offline)) // the session reports a failure
	}
	delete(t.announced, pair)
}

// listFarewells returns the unavailable presence of all users, which no server sends for a component.
func (t *presenceTracker) listFarewells() (stanzas []component.Element) {
	for _, a := range t.announced {
		if a.allowed && a.state != wire.Offline {
			stanzas = append(stanzas, a.newPresence(wire.Offline))
		}
	}
	return stanzas
}
