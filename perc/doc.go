// Package perc is the root of the packages that encrypt media, hop by hop and end to end. It has no API
// of its own.
//
//   - [github.com/sotto-edge/sotto/perc/srtp] protects one hop with SRTP (RFC 3711, RFC 7714).
//   - [github.com/sotto-edge/sotto/perc/double] adds an end-to-end layer to SRTP (RFC 8723), and
//     [github.com/sotto-edge/sotto/perc/ekt] transports its keys (RFC 8870).
//   - [github.com/sotto-edge/sotto/perc/sframe] encrypts whole frames end to end (RFC 9605), and
//     [github.com/sotto-edge/sotto/perc/frame] applies it as Sotto's clients do.
//   - [github.com/sotto-edge/sotto/perc/mls] agrees on a group's keys (RFC 9420).
//
// The example passes a packet through a server that cannot read it.
package perc
