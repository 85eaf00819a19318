// Package transport implements a shard's media transport over one UDP socket: ICE, dispatch of DTLS
// datagrams, and the SRTP leg of every session.
//
// Start with [NewMux]. A [Mux] owns the session table (by ID and by remote address) and each
// session's ICE credentials, paths, SRTP contexts and timers. A session is plain state:
// Session.Checkpoint serializes it, and Mux.Restore restores it in this process or another.
//
// Guarantees:
//   - The server is a full ICE agent, is always controlling (RFC 8445 §6.1.1), and never uses a
//     client's candidates. It sends nothing to an address from which neither it nor the session's
//     previous owner has received an authenticated Binding request. The only exception is the
//     rate-limited response to a Binding request without USERNAME.
//   - Media is sent only on the nominated path, and only while the peer consents (RFC 7675). A
//     session marked with [SetPublishOnly] needs no consent, and is sent only bounded DTLS and RTCP.
//   - Receiving and sending RTP does not allocate. The package has no locks, goroutines, clock
//     access or logging: time is passed in as a mono.Time, and events are counted.
//   - A restored session never uses an SRTP index that the previous owner may still use, provided
//     that the previous owner respects its lease.
//
// The package does not run DTLS handshakes (package handshake does, off the packet thread),
// interpret RTP streams (sfu/forward does), parse SDP or open sockets. All state belongs to one
// goroutine; nothing is safe for concurrent use unless its comment says so.
package transport
