// Package netlink receives Linux's notifications of network changes and parses netlink attributes.
//
// Start with [Subscribe], or with [Dump] for the current state.
package netlink
