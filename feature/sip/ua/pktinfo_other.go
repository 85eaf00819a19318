//go:build !linux

package ua

import (
	"net"
	"net/netip"
)

// On other systems the routing table chooses the source address of a wildcard socket.

func enablePacketInfo(*net.UDPConn)      {}
func parsePacketInfo([]byte) netip.Addr  { return netip.Addr{} }
func formatPacketInfo(netip.Addr) []byte { return nil }
