//go:build !linux

package budget

import "net"

func measureQueues(*net.TCPConn) (receiving, sending int) { return 0, 0 }

func limitUnsent(*net.TCPConn) {}
