// Package egresstest runs the real binary in a network namespace without DNS, where only Squid can
// reach the endpoints of its outbound connections.
package egresstest
