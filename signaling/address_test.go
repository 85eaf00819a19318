package signaling

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// C10: a room has one short code at a time, which is typed in any spelling, and known after a restart.
func TestCodes(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ids := id.NewRooms([32]byte{9})
		database, room, other := e.Fresh(t), ids.New(), ids.New()
		soon := time.Now().Add(time.Hour).Truncate(time.Second)
		var code string
		for i := range 3 {
			db, err := store.Open(t.Context(), store.Config{Database: database, Domains: []*store.Domain{Domain}})
			if err != nil {
				t.Fatal(err)
			}
			r := NewRooms(ids, db)
			got, until, err := r.Code(t.Context(), room, soon.Add(time.Duration(i%2)*time.Hour))
			if err != nil || i > 0 && got != code || until.Before(soon) || i == 2 && until.Before(soon.Add(time.Hour-time.Second)) {
				t.Errorf("opening %d: %q until %v, %v; want %q", i, got, until, err, code)
			}
			code = got
			if found, err := r.Find(t.Context(), code); err != nil || found != room {
				t.Errorf("opening %d: found %q, %v", i, found, err)
			}
			if got, _, err := r.Code(t.Context(), other, time.Now().Add(-time.Minute)); err != nil || got == code {
				t.Errorf("another room has the code %q, %v", got, err)
			} else if _, err := r.Find(t.Context(), got); err == nil {
				t.Error("a code that has ended is found")
			}
			if err := db.Close(); err != nil {
				t.Error(err)
			}
		}
	})
}

func TestFindRoom(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, nil)
		reply, err := w.svc.RoomCode(t.Context(), w.room, wire.CodeRequest{})
		if err != nil || time.UnixMilli(reply.ExpiresAt).Before(time.Now().Add(CodeLife)) {
			t.Fatal(reply, err)
		}
		if again, err := w.svc.RoomCode(t.Context(), w.room, wire.CodeRequest{}); err != nil || again.Code != reply.Code {
			t.Errorf("a second code %+v, %v", again, err)
		}
		find := func(typed string) (string, error) {
			found, err := w.svc.FindRoom(t.Context(), wire.FindRequest{Code: typed})
			return found.Room, err
		}
		if room, err := find(" " + reply.Code[:3] + " " + reply.Code[4:]); err != nil || room != w.room {
			t.Errorf("found %q, %v", room, err)
		}
		for typed, want := range map[string]wire.Code{"": wire.BadRequest, w.room: wire.BadRequest, id.NewCode(): wire.NotFound} {
			if room, err := find(typed); code(err) != want {
				t.Errorf("%q: %q, %v; want %s", typed, room, err, want)
			}
		}
		if _, err := w.svc.RoomCode(t.Context(), "x", wire.CodeRequest{}); code(err) != wire.NotFound {
			t.Errorf("a code for no room: %v", err)
		}
		if _, err := w.svc.RoomCode(t.Context(), w.room, wire.CodeRequest{Until: wire.MaxSafeInteger}); code(err) != wire.BadRequest {
			t.Errorf("a code for ever: %v", err)
		}
		time.Sleep(CodeLife + time.Minute)
		if _, err := find(reply.Code); code(err) != wire.NotFound {
			t.Errorf("after its life: %v", err)
		}
	})
}

// C10: who schedules a meeting is still its host on that day.
func TestScheduledHost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t, nil)
		day := time.Now().Add(100 * 24 * time.Hour)
		open := func(until time.Time) (wire.Meeting, error) {
			return w.svc.OpenMeeting(t.Context(), Caller{Loopback: true}, wire.MeetingRequest{Lobby: true, Until: until.UnixMilli()})
		}
		m, err := open(day)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := open(day.Add(Farthest)); code(err) != wire.BadRequest {
			t.Errorf("a meeting in years: %v", err)
		}
		time.Sleep(time.Until(day) - time.Minute)
		if reply, err := w.svc.JoinToken(t.Context(), Caller{}, m.Room, wire.TokenRequest{HostToken: m.HostToken}); err != nil || reply.Role != wire.RoleHost {
			t.Errorf("on the day: %+v, %v", reply, err)
		}
		if _, err := w.svc.JoinToken(t.Context(), Caller{}, w.room, wire.TokenRequest{HostToken: w.host}); code(err) != wire.TokenExpired {
			t.Errorf("the token of an old meeting: %v", err)
		}
	})
}

// C10: an account has a room of its own, always the same one.
func TestPersonalRoom(t *testing.T) {
	w := newWorld(t, func(c *Config) { c.Accounts = openAccounts{} })
	open := func() wire.Meeting {
		t.Helper()
		m, err := w.svc.OpenMeeting(t.Context(), signIn("u_1"), wire.MeetingRequest{Personal: true, Unguarded: true})
		if err != nil {
			t.Fatal(err)
		}
		return m
	}
	w.room, w.host = open().Room, open().HostToken
	host := w.member("Host", true)
	if host.join.Role != wire.RoleHost || host.join.Room != open().Room {
		t.Errorf("join.ok %+v", host.join)
	}
	guests := newWorld(t, nil)
	if _, err := guests.svc.OpenMeeting(t.Context(), Caller{Loopback: true}, wire.MeetingRequest{Personal: true}); code(err) != wire.Unauthorized {
		t.Errorf("without an account: %v", err)
	}
}

// X2: whose account somebody has joined under is told to everybody, so that outsiders are seen.
func TestDomains(t *testing.T) {
	w := newWorld(t, nil)
	text, _, err := w.tokens.IssueSeat(grant.Caller{}, Principal{Room: w.room, Role: wire.RoleParticipant, Name: "Ann", Domain: "example.org"})
	if err != nil {
		t.Fatal(err)
	}
	ann, guest := w.connect(), w.member("Guest", false)
	must[*wire.JoinOK](ann, &wire.Join{Version: 1, Token: text, Name: "x"})
	if p := see[*wire.Joined](guest).Participant; p.Domain != "example.org" || guest.join.Roster[0].Domain != "" {
		t.Errorf("joined %+v", p)
	}
}
