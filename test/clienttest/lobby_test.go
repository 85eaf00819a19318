package clienttest

import (
	"context"
	"errors"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// C10: a client that knocks waits until a host lets it in, and then joins as any other; one that was turned away is told so.
func TestKnock(t *testing.T) {
	t.Parallel()
	m := newMeeting(t)
	host := m.join("Host", m.host)
	callWithTimeout(t, "open the lobby", func(ctx context.Context) error { return host.SetDoor(ctx, wire.Door{Lobby: true}) })
	cfg := client.Config{URL: m.http.URL, Plaintext: true, Room: m.Room, Name: "Ann", TLS: m.tls}
	if _, err := client.Join(t.Context(), cfg); !errors.Is(err, &wire.Error{Code: wire.InLobby}) {
		t.Errorf("without knocking: %v", err)
	}
	cfg.Knock = true
	knock := func() (<-chan error, wire.Knocker) {
		through := make(chan error, 1)
		go func() {
			c, err := client.Join(t.Context(), cfg)
			if err == nil {
				err = c.Close()
			}
			through <- err
		}()
		return through, event[*wire.Knocked](host, nil).Knocker
	}
	ann, waits := knock()
	if all := host.Waiting(); len(all) != 1 || all[0] != waits || waits.Name != "Ann" {
		t.Errorf("waiting %+v", all)
	}
	callWithTimeout(t, "turn away", func(ctx context.Context) error { return host.TurnAway(ctx, waits.Knock) })
	if err := receive(t, "the end of the wait", ann); !errors.Is(err, client.ErrTurnedAway) {
		t.Errorf("turned away: %v", err)
	}
	ann, _ = knock()
	var approved []string
	if err := host.Admit(t.Context(), approved...); err == nil {
		t.Error("an empty list admits")
	}
	callWithTimeout(t, "admit", host.AdmitAll)
	if err := receive(t, "the end of the wait", ann); err != nil {
		t.Errorf("let in: %v", err)
	}
	if e := event[*wire.Joined](host, nil); e.Participant.Name != "Ann" {
		t.Errorf("joined %+v", e)
	}
	if all := host.Waiting(); len(all) != 0 {
		t.Errorf("waiting %+v", all)
	}

	guest := m.join("Guest", m.host) // a pass works without knocking
	cfg = client.Config{URL: m.http.URL, Plaintext: true, Room: m.Room, Name: "Guest", TLS: m.tls, Pass: guest.Pass()}
	back, err := client.Join(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	if back.Role() != wire.RoleHost {
		t.Errorf("back as %s", back.Role())
	}
	if err := back.Close(); err != nil {
		t.Error(err)
	}
}
