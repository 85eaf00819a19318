// Package ua implements a SIP user agent (RFC 3261) over UDP, TCP and TLS.
//
// Call [Listen] first. Config.Handler receives each new INVITE and challenges, rejects or answers
// it; [Agent.Dial] places a call. Either way the result is a [Call], which handles re-INVITE,
// UPDATE, session timers and BYE by itself. Session descriptions are opaque: a [Negotiator]
// produces and consumes them.
//
// Responses go to the address that the request came from, never to a host named in Via. A dialog
// never continues over a weaker transport than the one that created it. Logs contain neither
// bodies nor the user part of a URI, which may be a meeting code.
package ua
