package sealed

import (
	"bytes"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/kms/channel"
)

// A connection has one session. Before it, a Data frame is rejected and the connection stays open;
// after it, any frame other than that session's Data closes the connection.
func TestOneSessionPerConnection(t *testing.T) {
	identity, roots := known(t, channel.ServiceIdentity)
	s, err := New(Config{Answer: upper}, identity)
	if err != nil {
		t.Fatal(err)
	}
	foreign, err := open(t, dial(t, s), roots).Seal(nil, []byte("one"))
	if err != nil {
		t.Fatal(err)
	}
	peer, err := channel.Trust{Service: channel.ServiceIdentity, Domain: domain, Roots: roots}.Verify(identity.Frame(), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	_, handshake, err := channel.Open(peer, channel.P256)
	if err != nil {
		t.Fatal(err)
	}
	for name, frame := range map[string][]byte{"identify": channel.Identify(), "open": handshake, "foreign data": foreign, "empty": {}} {
		c := dial(t, s)
		if got, want := exchange(t, c, foreign), channel.Reset(channel.ID{}, channel.ReasonUnknown); !bytes.Equal(got, want) {
			t.Fatalf("data before the handshake: got %x, want %x", got, want)
		}
		session := open(t, c, roots)
		if got, want := exchange(t, c, frame), channel.Reset(session.ID(), channel.ReasonRefused); !bytes.Equal(got, want) {
			t.Fatalf("%s: got %x, want %x", name, got, want)
		}
		if _, err := c.Receive(t.Context()); err == nil {
			t.Errorf("%s: the connection stays open", name)
		}
	}
}

// Each timeout closes the connection without a Reset frame.
func TestTimeouts(t *testing.T) {
	for _, tt := range []struct {
		name      string
		cfg       Config
		handshake bool
		want      time.Duration
	}{
		{"handshake", Config{Answer: upper}, false, 10 * time.Second},
		{"idle", Config{Answer: upper}, true, 10 * time.Minute},
		{"session", Config{Answer: upper, Idle: 2 * time.Hour}, true, time.Hour},
	} {
		synctest.Test(t, func(t *testing.T) {
			identity, roots := known(t, channel.ServiceIdentity)
			s, err := New(tt.cfg, identity)
			if err != nil {
				t.Fatal(err)
			}
			c, start := dial(t, s), time.Now()
			if tt.handshake {
				open(t, c, roots)
			}
			if frame, err := c.Receive(t.Context()); err == nil || time.Since(start) != tt.want {
				t.Errorf("%s: frame %x after %v, want the connection closed after %v", tt.name, frame, time.Since(start), tt.want)
			}
		})
	}
}
