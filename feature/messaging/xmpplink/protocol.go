package xmpplink

import (
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/contentlink"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
)

// Procedures of the appliance.
const (
	// ReportStatus returns what keeps messages from being forwarded, or "".
	ReportStatus contentlink.Procedure[Status, string] = "xmpp/status"
	// FindConversation fails with the code forbidden if the two may not have contact.
	FindConversation contentlink.Procedure[Pair, Conversation] = "xmpp/find"
	// CreateConversation returns the existing conversation if there is one.
	CreateConversation contentlink.Procedure[Conversation, Conversation] = "xmpp/create"
	// FindMessage takes a conversation and an ID, and returns nil if there is no such message.
	FindMessage contentlink.Procedure[Incoming, *wire.Message] = "xmpp/message"
	PostMessage contentlink.Procedure[Incoming, struct{}]      = "xmpp/post"
	// ListOutgoing returns the oldest waiting message of each conversation, for up to OutboxPage
	// conversations in the order of their IDs. It takes the last ID of the previous page, or "".
	ListOutgoing contentlink.Procedure[string, []Outgoing] = "xmpp/outbox"
	// FinishOutgoing removes a message from the outbox.
	FinishOutgoing contentlink.Procedure[Outcome, struct{}] = "xmpp/finish"
	// RequestPresence records that the contact asks for the user's presence.
	RequestPresence contentlink.Procedure[Pair, struct{}] = "xmpp/request"
	// ExchangePresence takes the subscriptions that the gateway has changed, and returns all.
	ExchangePresence contentlink.Procedure[[]Subscription, []Subscription] = "xmpp/presence"
)

// OutboxPage is the size of a full page of ListOutgoing.
const OutboxPage = 100

// Status is the report of the gateway that has the lease.
type Status struct {
	xmppaddr.Gateway
	Connected bool
	// Refused stanzas and Undelivered messages are counted since the last report.
	Refused, Undelivered int64
}

// Pair holds the accounts of a user and a contact.
type Pair struct{ User, Contact string }

// Conversation is the direct space of a pair. Space is empty if there is none.
type Conversation struct {
	Pair
	Space string
	Epoch int64
}

// Incoming is a contact's message or, with Sequence and Revision, its correction.
type Incoming struct {
	Conversation
	ID                 string
	Sequence, Revision int64
	Content            wire.Sealed
	Undelivered        int64 // in a notice, the sequence number of the message that has failed
}

// Outgoing is a user's message that awaits forwarding.
type Outgoing struct {
	Space, Contact string
	Epoch          int64
	Message        wire.Message
	Queued         time.Time
	Correction     bool
	Unchecked      bool // by a DLP provider
}

// Outcome ends the wait of one revision of an Outgoing.
type Outcome struct {
	Space              string
	Sequence, Revision int64
	Sent               bool
}

// Subscription is the presence that a pair shares.
type Subscription struct {
	Pair
	Shared, Approved bool // by the user, and by the contact
	// Pending means that the contact must be told of Shared or, from the gateway, that it has been.
	Pending                 bool
	UserState, ContactState string
}
