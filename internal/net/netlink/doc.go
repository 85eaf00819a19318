// Package netlink receives Linux's notifications of network changes and parses netlink attributes.
//
// Start with [Subscribe].
package netlink
