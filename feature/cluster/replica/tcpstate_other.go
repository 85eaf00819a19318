//go:build !linux

package replica

import "net"

// readTCPState reports false: without TCP_INFO, a lost host is detected like a hung process.
func readTCPState(net.Conn) (tcpState, bool) { return tcpState{}, false }

func setLowWaterMark(net.Conn, int) {}
