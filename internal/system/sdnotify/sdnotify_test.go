package sdnotify

import (
	"net"
	"path/filepath"
	"testing"
)

func TestReady(t *testing.T) {
	t.Setenv("NOTIFY_SOCKET", "")
	if err := Ready("no service manager"); err != nil {
		t.Error(err)
	}
	socket := filepath.Join(t.TempDir(), "s")
	t.Setenv("NOTIFY_SOCKET", socket)
	if err := Ready("no listener"); err == nil {
		t.Error("no error for a missing socket")
	}
	manager, err := net.ListenPacket("unixgram", socket)
	if err != nil {
		t.Fatal(err)
	}
	defer manager.Close()
	if err := Ready("serving\nMAINPID=1"); err != nil {
		t.Fatal(err)
	}
	message := make([]byte, 100)
	n, _, err := manager.ReadFrom(message)
	if want := "READY=1\nSTATUS=serving MAINPID=1\n"; err != nil || string(message[:n]) != want {
		t.Errorf("got %q, %v; want %q", message[:n], err, want)
	}
}
