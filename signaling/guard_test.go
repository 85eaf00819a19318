package signaling

import (
	"testing"

	"github.com/sotto-edge/sotto/sfu"
	"github.com/sotto-edge/sotto/signaling/wire"
)

// inGuardedRoom runs a test whose room is guarded.
func inGuardedRoom(t *testing.T, test func(*testing.T, *nodePair)) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		m, err := p.svc.OpenMeeting(t.Context(), Caller{Loopback: true}, wire.MeetingRequest{})
		if err != nil || !m.Guarded {
			t.Fatalf("OpenMeeting: %+v, %v", m, err)
		}
		p.room, p.host = m.Room, m.HostToken
		test(t, p)
	})
}

func (w *world) plainJoin(pass string) *wire.Join {
	return &wire.Join{Version: 1, Token: w.joinToken(false), Name: "Olga", Pass: pass}
}

// waitUnencrypted returns a client without encryption that waits in the lobby, and its knock.
func (w *world) waitUnencrypted() (*client, string) {
	w.t.Helper()
	c := w.connect()
	c.refused(wire.InLobby, w.plainJoin(""))
	ok := must[*wire.KnockOK](c, &wire.Knock{Version: 1, Token: w.joinToken(false), Name: "Olga"})
	if !ok.Unencrypted || ok.MayJoin || see[*wire.Lobby](c).State != wire.LobbyWaiting {
		w.t.Fatalf("knock.ok: %+v", ok)
	}
	return c, ok.Knock
}

func (w *world) expectFallbacks(want int64) {
	w.t.Helper()
	if got := w.svc.Stats().Fallbacks; got != want {
		w.t.Fatalf("%d fallbacks, want %d", got, want)
	}
}

func TestGuardAdmitsUnencryptedOnlyOnPurpose(t *testing.T) {
	inGuardedRoom(t, func(t *testing.T, p *nodePair) {
		guest, knock := p.waitUnencrypted() // the first to arrive
		host := p.encrypting("Host", true)
		if k := host.join.Knocks; len(k) != 1 || !k[0].Unencrypted || host.join.Guard == nil {
			t.Fatalf("join.ok: %+v", host.join)
		}
		guest.forget()
		member := p.encrypting("Ben", false)
		claims := p.plainJoin("")
		claims.Unencrypted = true
		p.connect().refused(wire.InLobby, claims)
		member.refused(wire.Forbidden, &wire.Admit{Knocks: []string{knock}, Unencrypted: true})
		p.connect().refused(wire.InLobby, p.plainJoin(member.join.Pass))

		must[*wire.AdmitOK](host, &wire.Admit{})
		must[*wire.AdmitOK](host, &wire.Admit{Unencrypted: true})
		host.refused(wire.Conflict, &wire.Admit{Knocks: []string{knock}, Connectors: true})
		host.setDoor(true, false)
		host.setDoor(false, false)
		unseen[*wire.Lobby](guest)
		p.expectFallbacks(0)

		must[*wire.AdmitOK](host, &wire.Admit{Knocks: []string{knock}, Unencrypted: true})
		join := p.plainJoin(see[*wire.Lobby](guest).Pass)
		guest = p.connect()
		pass := must[*wire.JoinOK](guest, join).Pass
		p.expectFallbacks(1)
		p.connect().refused(wire.InLobby, p.plainJoin("")) // it would prolong the fallback

		advanceClock(2 * approvalLifetime)
		must[*wire.LeaveOK](guest, &wire.Leave{})
		reloaded := p.connect()
		must[*wire.JoinOK](reloaded, p.plainJoin(pass))
		must[*wire.LeaveOK](reloaded, &wire.Leave{})
		advanceClock(approvalLifetime)
		p.connect().refused(wire.InLobby, p.plainJoin(pass))
	})
}

func TestGuardAdmitsEncryptingClientsAsUsual(t *testing.T) {
	inGuardedRoom(t, func(t *testing.T, p *nodePair) {
		host := p.encrypting("Host", true)
		host.setDoor(true, false)
		declares, joins := p.connect(), p.connect()
		must[*wire.KnockOK](declares, &wire.Knock{Version: 1, Token: p.joinToken(false), Name: "Ann", E2EE: wire.E2EEVersion})
		joins.refused(wire.InLobby, &wire.Join{Version: 1, Token: p.joinToken(false), Name: "Ben", E2EE: wire.E2EEVersion})
		must[*wire.KnockOK](joins, &wire.Knock{Version: 1, Token: p.joinToken(false), Name: "Ben"})
		declares.forget()
		joins.forget()
		must[*wire.AdmitOK](host, &wire.Admit{})
		if state := see[*wire.Lobby](joins).State; state != wire.LobbyAdmitted {
			t.Errorf("Ben is %s", state)
		}
		// A false declaration gains nothing.
		declares.refused(wire.InLobby, p.plainJoin(see[*wire.Lobby](declares).Pass))
	})
}

func TestGuardAsksAHostWithoutEncryption(t *testing.T) {
	inGuardedRoom(t, func(t *testing.T, p *nodePair) {
		c, join := p.connect(), &wire.Join{Version: 1, Token: p.joinToken(true), Name: "Host"}
		c.refused(wire.InLobby, join)
		if ok := must[*wire.KnockOK](p.connect(), &wire.Knock{Version: 1, Token: join.Token, Name: "Host"}); !ok.MayJoin {
			t.Errorf("knock.ok: %+v", ok)
		}
		join.Unencrypted = true
		must[*wire.JoinOK](c, join)
	})
}

func TestGuardRefusesStreamsUntilAHostAllowsThem(t *testing.T) {
	inGuardedRoom(t, func(t *testing.T, p *nodePair) {
		expect := func(d sfu.Direction, want wire.Code) {
			t.Helper()
			st, err := p.stream(d)
			if code(err) != want {
				t.Fatalf("%v: %v, want %q", d, err, want)
			}
			if st != nil {
				st.Close()
			}
		}
		expect(sfu.SendOnly, wire.Forbidden)
		host, member := p.encrypting("Host", true), p.encrypting("Ben", false)
		member.refused(wire.Forbidden, &wire.SetGuard{Guard: wire.Guard{Viewers: true}})
		expect(sfu.RecvOnly, wire.Forbidden)
		if err := (Encryption{p.svc}).SetPolicy(t.Context(), p.room, EncryptionPolicy{Level: wire.EncryptionOff}); code(err) != wire.Forbidden {
			t.Errorf("the operator turns encryption off: %v", err)
		}
		if n := p.svc.Stats().GuardRefusals; n != 3 {
			t.Errorf("%d refusals counted", n)
		}
		p.expectFallbacks(0)

		must[*wire.SetGuardOK](host, &wire.SetGuard{Guard: wire.Guard{Viewers: true}})
		expect(sfu.RecvOnly, "")
		expect(sfu.SendOnly, wire.Forbidden)
		must[*wire.SetGuardOK](host, &wire.SetGuard{Guard: wire.Guard{Publishers: true}})
		expect(sfu.SendOnly, "")

		p.waitUnencrypted() // keeps the room in memory
		must[*wire.LeaveOK](host, &wire.Leave{})
		must[*wire.LeaveOK](member, &wire.Leave{})
		expect(sfu.SendOnly, wire.Forbidden)
	})
}

func TestGuardSurvivesAMove(t *testing.T) {
	inGuardedRoom(t, func(t *testing.T, p *nodePair) {
		host := p.encrypting("Host", true)
		must[*wire.SetGuardOK](host, &wire.SetGuard{Guard: wire.Guard{Viewers: true}})
		admitted, first := p.waitUnencrypted()
		_, second := p.waitUnencrypted()
		must[*wire.AdmitOK](host, &wire.Admit{Knocks: []string{first}, Unencrypted: true})
		pass := see[*wire.Lobby](admitted).Pass
		clear(p.rooms.origins) // only the checkpoint has it now

		p.move()
		host.follow()
		host.refused(wire.Conflict, &wire.Admit{Knocks: []string{second}})
		p.connect().refused(wire.InLobby, p.plainJoin(""))
		if g := must[*wire.JoinOK](p.connect(), p.plainJoin(pass)).Guard; g == nil || *g != (wire.Guard{Viewers: true}) {
			t.Errorf("guard: %+v", g)
		}
		must[*wire.AdmitOK](host, &wire.Admit{Refuse: true})
	})
}
