package hub

import (
	"slices"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// presence is the state and the activity of a socket, or of several together.
type presence struct{ state, activity string }

var offline = presence{state: wire.Offline}

// merge prefers active to away to offline, and a meeting to any other activity.
func (p presence) merge(other presence) presence {
	if other.state == wire.Active || other.state == wire.Away && p.state == wire.Offline {
		p.state = other.state
	}
	if other.activity == wire.InMeeting || p.activity == "" {
		p.activity = other.activity
	}
	return p
}

// show returns the presence as a watcher sees it.
func (p presence) show(detailed bool) presence {
	if p.activity != "" {
		p.state = wire.Active
	}
	if !detailed || p.activity != wire.InMeeting {
		p.activity = ""
	}
	return p
}

func (p presence) encodeEvent(account string) []byte {
	return encode(wire.Event{Type: wire.TypePresence, Account: account, State: p.state, Activity: p.activity})
}

func (h *Hub) localPresence(account string) presence {
	p := offline
	for s := range h.accounts[account] {
		p = p.merge(s.presence)
	}
	return p
}

func (h *Hub) presence(account string) presence {
	p := h.localPresence(account)
	for _, accounts := range h.remote {
		p = p.merge(accounts[account])
	}
	return p
}

// IsActive reports whether an account has an active socket on any node: a visible page that is in use.
func (h *Hub) IsActive(account string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.presence(account).state == wire.Active
}

// IsConnected reports whether an account has a socket on any node.
func (h *Hub) IsConnected(account string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.presence(account).state != wire.Offline
}

// IsPresent reports whether watchers see an account as active.
func (h *Hub) IsPresent(account string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.presence(account).show(false).state == wire.Active
}

// changePresence applies a change that may affect an account's presence, and tells its watchers and
// the other nodes.
func (h *Hub) changePresence(account string, change func()) {
	local, before := h.localPresence(account), h.presence(account)
	change()
	if changed := h.localPresence(account); changed != local {
		for _, p := range h.peers {
			p.pending.setPresence(account, changed)
			signal(p.ready)
		}
	}
	after := h.presence(account)
	for _, detailed := range []bool{false, true} {
		if shown := after.show(detailed); shown != before.show(detailed) && len(h.watchers[account]) > 0 {
			frame := shown.encodeEvent(account)
			for s := range h.watchers[account] {
				if s.detailed == detailed {
					s.enqueue(frame)
				}
			}
		}
	}
}

// updateRemote applies the presence changes of another node. A snapshot also drops the accounts that
// it does not name.
func (h *Hub) updateRemote(node string, b batch) {
	if h.remote[node] == nil {
		h.remote[node] = map[string]presence{}
	}
	known, changes := h.remote[node], map[string]presence{}
	if b.Resync {
		for account := range known {
			changes[account] = offline
		}
	}
	for account, state := range b.Presence {
		changes[account] = presence{state, b.Activities[account]}
	}
	for account, p := range changes {
		h.changePresence(account, func() {
			if known[account] = p; p.state == wire.Offline {
				delete(known, account)
			}
		})
	}
}

// PublishStatus sends a status to the sockets of its account that have asked for details, on all nodes.
// Watchers learn of it from TakeStatusChanges. It does not block.
func (h *Hub) PublishStatus(status wire.AccountStatus) {
	h.publishDelivery(delivery{StatusOf: status.Account, Frame: encode(wire.Event{Type: wire.TypeStatus, Statuses: []wire.AccountStatus{status}})})
}

func (h *Hub) deliverStatus(account string, frame []byte) {
	for s := range h.accounts[account] {
		if s.detailed {
			s.enqueue(frame)
		}
	}
	for s := range h.watchers[account] {
		if s.detailed && s.account != account && !slices.Contains(s.changed, account) {
			s.changed = append(s.changed, account)
			signal(s.ready)
		}
	}
}

// TakeStatusChanges returns the watched accounts that have a new status. Call it with Take. The
// subscriber reads the statuses itself, because the hub does not know who may see them.
func (s *Subscription) TakeStatusChanges() (accounts []string) {
	s.hub.mu.Lock()
	defer s.hub.mu.Unlock()
	accounts, s.changed = s.changed, nil
	return accounts
}

// SetPresence sets the state of this socket to active or away, and its activity, which may be empty.
func (s *Subscription) SetPresence(state, activity string) {
	s.hub.mu.Lock()
	defer s.hub.mu.Unlock()
	s.hub.changePresence(s.account, func() { s.presence = presence{state, activity} })
}

// Watch replaces the accounts whose presence the subscriber follows, and queues their current
// states. Accounts of other organizations are ignored. detailed adds meetings and changes of statuses.
func (s *Subscription) Watch(accounts []string, detailed bool) {
	h := s.hub
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, account := range s.watched {
		removeFrom(h.watchers, account, s)
	}
	s.watched, s.changed, s.detailed = nil, nil, detailed
	for _, account := range accounts {
		if wire.DomainOf(account) == wire.DomainOf(s.account) {
			addTo(h.watchers, account, s)
			s.watched = append(s.watched, account)
			s.enqueue(h.presence(account).show(detailed).encodeEvent(account))
		}
	}
}
