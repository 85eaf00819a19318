// Package netlink receives Linux's notifications of network changes and parses netlink attributes.
//
// Start with [Subscribe], with [Dump] for the current state, or with [Dial] to change it.
package netlink
