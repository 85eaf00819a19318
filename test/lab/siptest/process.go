//go:build linux

// Package siptest runs real SIP peers for tests: baresip and linphone as telephones, Kamailio as a
// carrier, and the sotto binary with meeting participants in Go and in Chromium.
//
// Each Start function skips the test if its program is not installed, stops the program when the
// test ends, and logs its output if the test has failed. All traffic stays on loopback, or in the
// namespaces of an [Office].
package siptest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"testing"
	"time"
)

// Timeout bounds waits for things that should take a moment.
const Timeout = time.Minute

var usedPorts sync.Map

// FreePort returns the first of two consecutive ports that are free for UDP and TCP. They lie below
// the ranges of RTP and of ephemeral ports, so that no other socket takes them by chance.
func FreePort(t testing.TB) int {
	t.Helper()
	for range 1000 {
		port := 10000 + 2*rand.IntN(4500)
		if _, used := usedPorts.LoadOrStore(port, true); !used && isPortFree(port) && isPortFree(port+1) {
			return port
		}
	}
	t.Fatal("no free port")
	return 0
}

func isPortFree(port int) bool {
	var config net.ListenConfig
	address := fmt.Sprintf(":%d", port)
	udp, err := config.ListenPacket(context.Background(), "udp", address)
	if err != nil {
		return false
	}
	defer udp.Close()
	tcp, err := config.Listen(context.Background(), "tcp", address)
	return err == nil && tcp.Close() == nil
}
