// Package tunnel carries a load generator's datagrams over ICE-TCP or through a TURN server, on Linux.
// Neither sending nor receiving waits, and no goroutine reads: the generator polls.
package tunnel
