package signaling

import (
	"io/fs"
	"strings"
	"testing"
	"testing/fstest"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/signaling/credential"
	"github.com/sotto-edge/sotto/signaling/internal/fake"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

// signIn returns a caller with an account, who may create meetings.
func signIn(account string) Caller {
	claims := token.Claims{Subject: account}
	return Caller{Loopback: true, Account: &claims, Issuer: grant.NewAccountCaller(claims, time.Now())}
}

var scheduleRoomIDs = id.NewRooms([32]byte{7})

// openSchedule starts a node on a database.
func openSchedule(t *testing.T, database string) *Schedule {
	t.Helper()
	rooms := NewRooms(scheduleRoomIDs, storetest.Open(t, database, Domain))
	svc, err := New(Config{
		Media: media{Media: fake.New()}, Rooms: rooms, Accounts: colleagueAccounts{}, Tokens: &Tokens{Signer: token.NewSigner(token.NewSeed())},
	}, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = svc.Close() })
	s, err := NewSchedule(svc)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

func requestInDays(days int) wire.ScheduleRequest {
	return wire.ScheduleRequest{Title: "週次 review", Start: time.Now().AddDate(0, 0, days).Format("2006-01-02") + "T09:00", TimeZone: "Asia/Tokyo", Minutes: 30}
}

// createTablesBeforeSchedule leaves a database at schema version 4, with one closed room.
func createTablesBeforeSchedule(t *testing.T, database, closed string) {
	t.Helper()
	files := fstest.MapFS{}
	names, _ := fs.Glob(migrations, "migrations/0000[1-4]_*.sql")
	for _, name := range names {
		data, _ := migrations.ReadFile(name)
		files[strings.TrimPrefix(name, "migrations/")] = &fstest.MapFile{Data: data}
	}
	db, err := store.Open(t.Context(), store.Config{Database: database, Domains: []*store.Domain{store.NewDomain(Domain.Name(), files)}})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := db.Update(t.Context(), func(tx *store.Tx) error {
		_, err := tx.Exec(closeRoom, closed, store.Micros(time.Now()))
		return err
	}); err != nil {
		t.Fatal(err)
	}
}

// C10: a scheduled meeting belongs to its account, on every node.
func TestScheduleAcrossNodesAfterMigration(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		database, closed := e.Fresh(t), scheduleRoomIDs.New()
		createTablesBeforeSchedule(t, database, closed)
		one, other := openSchedule(t, database), openSchedule(t, database)
		ada, bo, guest := signIn("ada"), signIn("bo"), Caller{}
		if _, err := one.Find(t.Context(), guest, closed); code(err) != wire.RoomClosed {
			t.Errorf("a room that was closed before the migration: %v", err)
		}

		q := requestInDays(3)
		q.Repeat, q.RepeatUntil = wire.RepeatWeekly, requestInDays(20).Start[:10]
		series, err := one.Create(t.Context(), ada, q)
		if err != nil || series.LastAt-series.At != (14*24*time.Hour).Milliseconds() {
			t.Fatalf("%+v, %v", series, err)
		}
		single, err := one.Create(t.Context(), ada, requestInDays(2))
		if err != nil {
			t.Fatal(err)
		}
		if got, err := other.List(t.Context(), ada); err != nil || len(got.Meetings) != 2 || got.Meetings[0].Room != single.Room || got.Meetings[1].HostToken == "" {
			t.Errorf("the organizer's list: %+v, %v", got, err)
		}
		if got, err := other.List(t.Context(), bo); err != nil || len(got.Meetings) != 0 {
			t.Errorf("another account's list: %+v, %v", got, err)
		}
		series.HostToken = ""
		for caller, role := range map[Caller]wire.Role{ada: wire.RoleHost, bo: wire.RoleParticipant, guest: wire.RoleParticipant} {
			if got, err := other.JoinToken(t.Context(), caller, strings.ToUpper(series.Room), wire.TokenRequest{}); err != nil || got.Role != role {
				t.Errorf("role %q, want %q: %v", got.Role, role, err)
			}
			if got, err := other.Find(t.Context(), caller, series.Room); err != nil || len(got.Meetings) != 1 || (got.Meetings[0] == series) == (role == wire.RoleHost) {
				t.Errorf("a %s finds %+v, %v", role, got, err)
			}
		}
		uid := func(s *Schedule, room string) string {
			file, err := s.Calendar(t.Context(), room, "https://meet.example")
			if err != nil {
				t.Fatal(err)
			}
			_, rest, _ := strings.Cut(string(file), "\r\nUID:")
			return strings.Fields(rest)[0]
		}
		if uid(one, series.Room) != uid(other, series.Room) || uid(one, series.Room) == uid(one, single.Room) {
			t.Error("a UID must be the same on all nodes, and differ between meetings")
		}

		for caller, want := range map[Caller]wire.Code{bo: wire.NotFound, guest: wire.Unauthorized} {
			if err := other.Cancel(t.Context(), caller, series.Room); code(err) != want {
				t.Errorf("cancel: %v, want %s", err, want)
			}
		}
		if err := other.Cancel(t.Context(), ada, series.Room); err != nil {
			t.Fatal(err)
		}
		if _, err := one.JoinToken(t.Context(), guest, series.Room, wire.TokenRequest{}); code(err) != wire.RoomClosed {
			t.Errorf("joining a cancelled meeting: %v", err)
		}
	})
}

func TestScheduleLimits(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		s, ada := openSchedule(t, e.Migrated(t, Domain)), signIn("ada")
		for name, change := range map[string]func(*wire.ScheduleRequest){
			"line break":    func(q *wire.ScheduleRequest) { q.Title = "a\r\nb" },
			"bidi override": func(q *wire.ScheduleRequest) { q.Title = "a\u202eb" },
			"no duration":   func(q *wire.ScheduleRequest) { q.Minutes = 0 },
			"past":          func(q *wire.ScheduleRequest) { *q = requestInDays(-2) },
			"far ahead":     func(q *wire.ScheduleRequest) { *q = requestInDays(402) },
		} {
			q := requestInDays(2)
			change(&q)
			if _, err := s.Create(t.Context(), ada, q); code(err) != wire.BadRequest {
				t.Errorf("%s: %v", name, err)
			}
		}
		if _, err := s.Create(t.Context(), Caller{Account: ada.Account}, requestInDays(2)); code(err) != wire.Unauthorized {
			t.Errorf("without the permission to create meetings: %v", err)
		}
		for i := range maxScheduled { // the first one is over
			entry := scheduleEntry{ScheduleRequest: requestInDays(2), room: scheduleRoomIDs.New(), account: "ada", ends: time.Now().Add(time.Duration(i) * time.Hour)}
			if err := s.store.insert(t.Context(), entry); err != nil {
				t.Fatal(err)
			}
		}
		if _, err := s.Create(t.Context(), ada, requestInDays(2)); err != nil {
			t.Errorf("in place of a past meeting: %v", err)
		}
		if _, err := s.Create(t.Context(), ada, requestInDays(2)); code(err) != wire.Conflict {
			t.Errorf("beyond the limit: %v", err)
		}
		if _, err := s.Create(t.Context(), signIn("bo"), requestInDays(2)); err != nil {
			t.Errorf("another account: %v", err)
		}
	})
}

func TestSeriesRunsIntoItsSecondYear(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		s, ada := openSchedule(t, e.Migrated(t, Domain)), signIn("ada")
		for _, until := range []string{time.Now().AddDate(0, 6, 0).Format(time.DateOnly), ""} {
			q := requestInDays(-51*7 + 2)
			q.Repeat, q.RepeatUntil = wire.RepeatWeekly, until
			m, err := s.Create(t.Context(), ada, q)
			if err != nil || time.Until(time.UnixMilli(m.At)) < 0 || time.Until(time.UnixMilli(m.At)) > 4*24*time.Hour {
				t.Fatalf("until %q: %+v, %v", until, m, err)
			}
			if expires := credential.ReadClaims(s.svc.cfg.Tokens.Signer, m.HostToken, token.Host).Expires; time.Until(expires) > Farthest {
				t.Errorf("until %q: the host token lasts until %v", until, expires)
			}
			calendar, err := s.Calendar(t.Context(), m.Room, "https://meet.example.org")
			if isEndless := strings.Contains(string(calendar), "RRULE:FREQ=WEEKLY\r\n"); err != nil || isEndless != (until == "") || len(calendar) > 8000 {
				t.Errorf("until %q: %v\n%s", until, err, calendar)
			}
		}
	})
}
