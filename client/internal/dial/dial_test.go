package dial

import (
	"context"
	"net"
	"testing"
)

func TestDialerSkipsDeadAddressesAndRotates(t *testing.T) {
	first, err := net.Listen("tcp", "127.0.0.2:0")
	if err != nil {
		t.Fatal(err)
	}
	defer first.Close()
	_, port, _ := net.SplitHostPort(first.Addr().String())
	second, err := net.Listen("tcp", "127.0.0.3:"+port)
	if err != nil {
		t.Fatal(err)
	}
	defer second.Close()
	d := &Dialer{lookup: func(context.Context, string) ([]string, error) {
		return []string{"127.0.0.4", "127.0.0.2", "127.0.0.3"}, nil
	}}
	for _, want := range []net.Listener{first, second, first} {
		conn, err := d.Dial(t.Context(), "tcp", "cluster.test:"+port)
		if err != nil {
			t.Fatal(err)
		}
		if got := conn.RemoteAddr().String(); got != want.Addr().String() {
			t.Errorf("connected to %s, want %s", got, want.Addr())
		}
		_ = conn.Close()
		d.Rotate()
	}
}
