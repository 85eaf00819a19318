// Package sink is the receiving side of a load generator: one thread drains all sockets and keeps
// statistics from the cleartext RTP headers.
//
// Every sequence number is accounted for, and arrival times are kernel timestamps. Only one packet
// in fifty, and all video packets before the first key frame, are passed on to pion for decryption.
// The package is independent of the server under test.
package sink
