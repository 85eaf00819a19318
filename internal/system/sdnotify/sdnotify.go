// Package sdnotify reports a service's readiness to systemd, as sd_notify(3) does.
package sdnotify

import (
	"fmt"
	"net"
	"os"
	"strings"
	"time"
)

const sendTimeout = 5 * time.Second

// Ready reports that start-up is complete, with a line for `systemctl status`. It does nothing
// unless NOTIFY_SOCKET is set. The variable stays set, so that the successor of an in-place upgrade
// can report its status too.
func Ready(status string) error {
	socket := os.Getenv("NOTIFY_SOCKET")
	if socket == "" {
		return nil
	}
	conn, err := net.Dial("unixgram", socket) // a leading @ selects the abstract namespace
	if err != nil {
		return fmt.Errorf("sdnotify: %w", err)
	}
	defer conn.Close()
	if err = conn.SetDeadline(time.Now().Add(sendTimeout)); err == nil {
		_, err = fmt.Fprintf(conn, "READY=1\nSTATUS=%s\n", strings.ReplaceAll(status, "\n", " "))
	}
	if err != nil {
		return fmt.Errorf("sdnotify: %w", err)
	}
	return nil
}
