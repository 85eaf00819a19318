package sfu

import (
	"github.com/sotto-edge/sotto/internal/system/mono"
	"github.com/sotto-edge/sotto/sfu/transport"
)

// Contact describes the connectivity between this node and one client of a conference.
type Contact struct {
	transport.Contact
	Conference string
	Standby    bool // another node serves the client
}

// ListContacts describes all sessions of the node, including those for which it is a standby.
func (x *Cascade) ListContacts() (contacts []Contact) {
	type session struct {
		conference string
		active     *transport.Session
		standby    *transport.Standby
	}
	sessions := make(map[*shard][]session)
	for _, c := range x.node.live() {
		c.mu.Lock()
		if c.standby != nil {
			for _, s := range c.standby.sessions {
				sessions[s.shard] = append(sessions[s.shard], session{conference: c.id, standby: s.ice})
			}
		} else if !c.away {
			for _, e := range c.endpoints {
				if e.transport.shared.isFirst(e) {
					sessions[e.shard] = append(sessions[e.shard], session{conference: c.id, active: e.transport.session})
				}
			}
		}
		c.mu.Unlock()
	}
	for shard, list := range sessions {
		found := make([]Contact, 0, len(list))
		shard.finish(func(now mono.Time) {
			for _, s := range list {
				if s.standby != nil {
					found = append(found, Contact{s.standby.Contact(now), s.conference, true})
				} else if x.node.places.session(s.active.ID()) == shard && s.active.State() < StateFailed { // it may have moved
					found = append(found, Contact{transport.NewContact(now, s.active), s.conference, false})
				}
			}
		})
		contacts = append(contacts, found...)
	}
	return contacts
}
