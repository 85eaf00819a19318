package store

import (
	"bytes"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/storage/sharedstate"
	db "github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/storetest"
)

var redirectTrunks = Domain.Query(`UPDATE sip_settings SET body = '{"name":"a","address":"other.example"}'`)

func TestMain(m *testing.M) { storetest.Main(m) }

func TestDomain(t *testing.T) { storetest.Check(t, Domain) }

func openStore(t *testing.T, database string) *Store {
	t.Helper()
	s, err := Open(t.Context(), Config{Database: database, Key: [32]byte{1}, Retention: 24 * time.Hour})
	must.Succeed(t, err)
	t.Cleanup(func() { must.Succeed(t, s.Close()) })
	return s
}

func networks(list ...string) (prefixes []netip.Prefix) {
	for _, s := range list {
		prefixes = append(prefixes, netip.MustParsePrefix(s))
	}
	return prefixes
}

// I6: passwords are encrypted at rest, and usable only with the key and in their own row.
func TestPasswordsAreEncrypted(t *testing.T) {
	ctx, file := t.Context(), filepath.Join(t.TempDir(), "sip.db")
	s := openStore(t, file)
	trunk := Trunk{Name: "a", Address: "sip.example.net", Username: "out", InboundUsername: "in"}
	withPasswords := trunk
	withPasswords.Password, withPasswords.InboundPassword = "classified-outbound", "classified-inbound"
	must.Succeed(t, s.PutTrunk(ctx, withPasswords), s.PutTrunk(ctx, trunk), s.PutAccount(ctx, Account{Username: "desk", Password: "classified-desk"}))

	var stored []byte
	for _, suffix := range []string{"", "-wal"} {
		content, _ := os.ReadFile(file + suffix)
		stored = append(stored, content...)
	}
	if !bytes.Contains(stored, []byte("sip.example.net")) || bytes.Contains(stored, []byte("classified")) {
		t.Error("the database files must have the trunk but no password")
	}
	settings := openStore(t, file).Snapshot()
	if got, _ := settings.Trunk("a"); got.Password != "classified-outbound" || got.InboundPassword != "classified-inbound" {
		t.Errorf("trunk after an update without passwords: %+v", got)
	}
	if got, _ := settings.Account("desk"); got.Password != "classified-desk" {
		t.Errorf("account: %+v", got)
	}
	if _, err := Open(ctx, Config{Database: file, Key: [32]byte{2}}); !errors.Is(err, ErrWrongKey) {
		t.Errorf("with another key: %v", err)
	}
	must.Succeed(t, s.db.Update(ctx, func(tx *db.Tx) error {
		_, err := tx.Exec(redirectTrunks)
		return err
	}))
	if _, err := Open(ctx, Config{Database: file, Key: [32]byte{1}}); err == nil || !strings.Contains(err.Error(), "modified outside") {
		t.Errorf("after the address was changed in the database: %v", err)
	}
}

func TestGatewaysShareSettings(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ctx, database := t.Context(), e.Fresh(t)
		first, second := openStore(t, database), openStore(t, database)
		before := second.Snapshot()
		must.Succeed(t, first.PutTrunk(ctx, Trunk{Name: "a", Address: "sip.example.net"}))
		// The second gateway validates against the database, not against its old snapshot.
		must.Succeed(t, second.PutRoute(ctx, Route{Name: "all", Direction: Outbound, Number: "+", Trunks: []string{"a"}}), first.Refresh(ctx))
		select {
		case <-before.Replaced:
		default:
			t.Error("Replaced was not closed")
		}
		if got := first.Snapshot().OutboundTrunks("+16502530000"); len(got) != 1 {
			t.Errorf("trunks: %v", got)
		}
		if other := openStore(t, e.Fresh(t)); first.ID() != second.ID() || first.ID() == other.ID() {
			t.Errorf("IDs: %s and %s share a database, %s does not", first.ID(), second.ID(), other.ID())
		}
	})
}

func TestRouting(t *testing.T) {
	ctx, s := t.Context(), openStore(t, storetest.SQLite.Fresh(t))
	must.Succeed(t,
		s.PutTrunk(ctx, Trunk{Name: "uk", Address: "uk.example", Region: "gb", Networks: networks("192.0.2.7/24")}),
		s.PutTrunk(ctx, Trunk{Name: "us", Address: "[2001:db8::1]:5060", Networks: networks("192.0.2.128/25")}),
		s.PutTrunk(ctx, Trunk{Name: "off", Address: "off.example", Disabled: true, Networks: networks("192.0.2.1/32")}),
		s.PutRoute(ctx, Route{Name: "london", Direction: Inbound, Number: "+44 20 7946 0123"}),
		s.PutRoute(ctx, Route{Name: "london-us", Direction: Inbound, Number: "+442079460123", Trunks: []string{"us"}, Unlisted: true}),
		s.PutRoute(ctx, Route{Name: "rest", Direction: Inbound, Number: "*", Trunks: []string{"uk"}}),
		s.PutRoute(ctx, Route{Name: "world", Direction: Outbound, Number: "+", Trunks: []string{"us"}}),
		s.PutRoute(ctx, Route{Name: "britain", Direction: Outbound, Number: "+44", Trunks: []string{"off", "uk", "us"}}),
	)
	settings := s.Snapshot()
	for _, c := range [][]string{ // route, trunk, called numbers
		{"london", "uk", "02079460123"},
		{"london", "uk", "login", "442079460123"},
		{"london-us", "us", "442079460123"},
		{"rest", "uk", "02079460999"},
		{"", "us", "02079460123"},
	} {
		if got, _ := settings.InboundRoute(c[1], c[2:]...); got.Name != c[0] {
			t.Errorf("call to %v: route %q, want %q", c[1:], got.Name, c[0])
		}
	}
	for number, want := range map[string]string{"+442079460123": "uk us ", "+16502530000": "us "} {
		got := ""
		for _, trunk := range settings.OutboundTrunks(number) {
			got += trunk.Name + " "
		}
		if got != want {
			t.Errorf("%s: trunks %q, want %q", number, got, want)
		}
	}
	if got := settings.DialInRoutes(); len(got) != 1 || got[0].Number != "+442079460123" {
		t.Errorf("dial-in routes: %v", got)
	}
}

func TestInvalidSettingsAreRefused(t *testing.T) {
	ctx, s := t.Context(), openStore(t, storetest.SQLite.Fresh(t))
	const password = "long-enough-password"
	must.Succeed(t,
		s.PutTrunk(ctx, Trunk{Name: "a", Address: "a.example", Networks: networks("192.0.2.0/24"), InboundUsername: "in", InboundPassword: password}),
		s.PutRoute(ctx, Route{Name: "all", Direction: Outbound, Number: "+", Trunks: []string{"a"}}),
	)
	revision := s.Snapshot().Revision
	putTrunk := func(trunk Trunk) error {
		trunk.Name = "b"
		return s.PutTrunk(ctx, trunk)
	}
	for _, c := range []struct {
		err, kind error
		message   string
	}{
		{s.PutTrunk(ctx, Trunk{Name: "a/b", Address: "x"}), ErrInvalid, "name must"},
		{putTrunk(Trunk{}), ErrInvalid, "needs an address"},
		{putTrunk(Trunk{Address: "sip:x.example"}), ErrInvalid, "address must"},
		{putTrunk(Trunk{Address: "x\r\nVia: y"}), ErrInvalid, "address must"},
		{putTrunk(Trunk{Address: "x", Keying: "sdes"}), ErrInvalid, "needs transport tls"},
		{putTrunk(Trunk{Address: "x", Register: true}), ErrInvalid, "register needs"},
		{putTrunk(Trunk{Address: "x", Codecs: []string{"G729"}}), ErrInvalid, "G729"},
		{putTrunk(Trunk{Address: "x", CallerID: "a>b"}), ErrInvalid, "callerId"},
		{putTrunk(Trunk{Address: "x", Transport: "tls", CA: "text"}), ErrInvalid, "PEM"},
		{putTrunk(Trunk{Networks: networks("0.0.0.0/0")}), ErrInvalid, "any address"},
		{putTrunk(Trunk{Networks: networks("192.0.2.0/24")}), ErrConflict, "already has the network"},
		{s.PutTrunk(ctx, Trunk{Name: "a", Networks: networks("192.0.2.0/24")}), ErrConflict, "needs the address"},
		{s.DeleteTrunk(ctx, "a"), ErrConflict, `route "all"`},
		{s.DeleteRoute(ctx, "none"), ErrNotFound, "none"},
		{s.PutRoute(ctx, Route{Name: "r", Direction: Outbound, Number: "44", Trunks: []string{"a"}}), ErrInvalid, "E.164"},
		{s.PutRoute(ctx, Route{Name: "r", Direction: Outbound, Number: "+4", Trunks: []string{"z"}}), ErrInvalid, "does not exist"},
		{s.PutRoute(ctx, Route{Name: "r", Direction: Outbound, Number: "+", Trunks: []string{"a"}}), ErrConflict, "already has"},
		{s.PutRoute(ctx, Route{Name: "r", Direction: Inbound, Number: "1", Meeting: "123"}), ErrInvalid, "meeting code"},
		{s.PutAccount(ctx, Account{Username: "desk", Password: "1234"}), ErrInvalid, "at least 12"},
		{s.PutAccount(ctx, Account{Username: "in", Password: password}), ErrConflict, "inboundUsername"},
		{s.PutPolicy(ctx, Policy{Countries: []string{"UK"}}), ErrInvalid, "ISO 3166"},
		{s.PutPolicy(ctx, Policy{DailyCalls: -1}), ErrInvalid, "limits"},
		{s.PutBlock(ctx, Block{Kind: BlockDestination, Value: "%"}), ErrInvalid, "E.164"},
	} {
		if !errors.Is(c.err, c.kind) || !strings.Contains(c.err.Error(), c.message) {
			t.Errorf("got %v, want %v with %q", c.err, c.kind, c.message)
		}
	}
	if must.Succeed(t, s.Refresh(ctx)); s.Snapshot().Revision != revision {
		t.Error("a refused change was stored")
	}
}

func TestCDRs(t *testing.T) {
	storetest.Each(t, func(t *testing.T, e storetest.Engine) {
		ctx, s, now := t.Context(), openStore(t, e.Fresh(t)), time.Now().Truncate(time.Second)
		for i := range 7 {
			start := now.Add(-time.Duration(i/2) * 10 * time.Hour) // pairs start at the same time
			c := CDR{
				ID: fmt.Sprint(9 - i), Direction: []string{Inbound, Outbound}[i%2], From: "a\x00\xff" + strings.Repeat("é", 1000), To: fmt.Sprint("+", i),
				StartedAt: start, AnsweredAt: start, EndedAt: start.Add(1200 * time.Millisecond),
			}
			c.Complete()
			must.Succeed(t, s.AddCDR(ctx, c), s.AddCDR(ctx, c))
		}
		listIDs := func(f CDRFilter) (ids string) {
			for f.Limit = 3; ; {
				page, next, err := s.CDRs(ctx, f)
				must.Succeed(t, err)
				for _, c := range page {
					if ids += c.ID; c.BillSeconds != 2 || len(c.From) > 512 {
						t.Errorf("CDR %s: %d s, %d bytes in From", c.ID, c.BillSeconds, len(c.From))
					}
				}
				if f.Cursor = next; next == "" {
					return ids
				}
			}
		}
		for want, filter := range map[string]CDRFilter{
			"9876543": {}, "864": {Direction: Outbound}, "5": {Number: "+4"}, "": {Trunk: "' OR 1=1 --"},
			"76": {Since: now.Add(-10 * time.Hour), Until: now},
		} {
			if got := listIDs(filter); got != want {
				t.Errorf("%+v: %s, want %s", filter, got, want)
			}
		}
		must.Succeed(t,
			s.PutBlock(ctx, Block{Kind: BlockUser, Value: "expired", ExpiresAt: now}),
			s.PutBlock(ctx, Block{Kind: BlockUser, Value: "permanent"}), s.Prune(ctx, now),
		)
		if got := listIDs(CDRFilter{}); got != "987654" {
			t.Errorf("after pruning: %s", got)
		}
		if got := s.Snapshot().Blocks; !slices.Equal(got, []Block{{Kind: BlockUser, Value: "permanent"}}) {
			t.Errorf("blocks after pruning: %v", got)
		}
	})
}

// A backup of a shared database can be restored only if the lease's tables are among its domains.
func TestDatabaseHasAllDomains(t *testing.T) {
	versions, err := openStore(t, storetest.SQLite.Fresh(t)).db.store.Versions(t.Context())
	if err != nil || versions[Domain.Name()] == 0 || versions[sharedstate.Domain.Name()] == 0 {
		t.Errorf("versions %v, %v", versions, err)
	}
}
