package ua

import "sync/atomic"

// Stats are the agent's counters, tagged for obs.Expose.
type Stats struct {
	Received           uint64 `metric:"messages_received_total" help:"SIP messages received."`
	Sent               uint64 `metric:"messages_sent_total" help:"SIP messages sent, including retransmissions."`
	Malformed          uint64 `metric:"messages_malformed_total" help:"SIP messages refused as malformed."`
	Oversized          uint64 `metric:"messages_oversized_total" help:"SIP messages refused for exceeding 16 KiB."`
	Refused            uint64 `metric:"requests_refused_total" help:"SIP messages that the protocol layer refused, including malformed ones but not digest challenges."`
	Ignored            uint64 `metric:"messages_ignored_total" help:"SIP responses and ACKs that match nothing, and OPTIONS requests from unknown sources."`
	RateLimited        uint64 `metric:"messages_limited_total" help:"SIP messages and connections dropped because their source exceeded its rate or is blocked."`
	Overloaded         uint64 `metric:"requests_overloaded_total" help:"SIP requests refused with 503 at the transaction limit."`
	Downgrades         uint64 `metric:"downgrades_refused_total" help:"In-dialog requests refused because they arrived without TLS."`
	AuthFailures       uint64 `metric:"authentication_failures_total" help:"SIP requests with wrong digest credentials."`
	Blocks             uint64 `metric:"source_blocks_total" help:"Times a SIP source was blocked."`
	AccountBlocks      uint64 `metric:"account_blocks_total" help:"Times a user name was blocked at a SIP source after wrong passwords."`
	ConnectionsRefused uint64 `metric:"connections_refused_total" help:"SIP connections refused at a connection limit."`
	HandshakeFailures  uint64 `metric:"tls_handshake_failures_total" help:"Failed TLS handshakes of incoming SIP connections."`
	LookupFailures     uint64 `metric:"dns_failures_total" help:"Failed DNS lookups of SIP servers. Requests go to the last known ones."`
	ChangedAnswers     uint64 `metric:"sdp_answers_changed_total" help:"Outgoing calls that needed a new offer because the callee changed its SDP after a reliable answer."`
	Connections        int    `metric:"connections" help:"Open SIP connections over TCP and TLS."`
	Dialogs            int    `metric:"dialogs" help:"Established SIP dialogs."`
	Bindings           int    `metric:"registrar_bindings" help:"Contacts registered with the registrar."`
}

type counters struct {
	received, sent, malformed, oversized, rateLimited, overloaded, downgrades atomic.Uint64
	authFailures, blocks, connectionsRefused, handshakeFailures               atomic.Uint64
	refused, ignored                                                          atomic.Uint64
	accountBlocks, lookupFailures, changedAnswers                             atomic.Uint64
	connections, dialogs                                                      atomic.Int64
}

// Stats returns the current counters.
func (a *Agent) Stats() Stats {
	c := &a.stats
	return Stats{
		Received:           c.received.Load(),
		Sent:               c.sent.Load(),
		Malformed:          c.malformed.Load(),
		Oversized:          c.oversized.Load(),
		Refused:            c.refused.Load(),
		Ignored:            c.ignored.Load(),
		RateLimited:        c.rateLimited.Load(),
		Overloaded:         c.overloaded.Load(),
		Downgrades:         c.downgrades.Load(),
		AuthFailures:       c.authFailures.Load(),
		Blocks:             c.blocks.Load(),
		AccountBlocks:      c.accountBlocks.Load(),
		ConnectionsRefused: c.connectionsRefused.Load(),
		HandshakeFailures:  c.handshakeFailures.Load(),
		LookupFailures:     c.lookupFailures.Load(),
		ChangedAnswers:     c.changedAnswers.Load(),
		Connections:        int(c.connections.Load()),
		Dialogs:            int(c.dialogs.Load()),
		Bindings:           len(a.Bindings("")),
	}
}
