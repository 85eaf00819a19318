package logring

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/net/unixsock"
	"github.com/sotto-edge/sotto/test/lab/must"
)

func newLogger(process string) (*Ring, *slog.Logger) {
	ring := new(Ring)
	return ring, ring.Attach(slog.New(slog.DiscardHandler), process)
}

func TestSecretsAreNotKept(t *testing.T) {
	room := id.NewRooms([32]byte{}).New()
	for _, c := range []struct{ format, secret string }{
		{"claim %s", "abcde-fg234-hijkl-mn567"},
		{"sat_%s", id.Secret()},
		{"whsec_%s", "C2FVsBQIhr/cChlQIM+b5sSYspob7oDd"},
		{"Bearer %s", "hunter2"},
		{"token %s", "eyJhbGciOiJFZERTQSJ9.e30.c2ln"},
		{"GET /m/%s", room},
		{"%s", strings.ReplaceAll(room, "-", "")},
		{"dial %s", "123-456-7890"},
		{`Post "https://example.org/hooks/%s": EOF`, "hunter2"},
		{"https://example.org/reset#%s", "hunter2"},
		{"rtmp://example.org/live/%s", "hunter2"},
		{"postgres://sotto:%s@db/sotto", "hun@ter2"},
		{"host=db password=%s", "hunter2"},
		{"550 <%s> is unknown", "ann@example.org"},
	} {
		ring, log := newLogger(Appliance)
		text := fmt.Sprintf(c.format, c.secret)
		log.With("claim_code", c.secret).Error(text, "err", errors.New(text), slog.Group("request", "text", text))
		if kept := ring.Search(Query{Limit: 9}); len(kept) != 1 || strings.Contains(fmt.Sprint(kept), c.secret) {
			t.Errorf("%s: %v", text, kept)
		}
	}
	const useful = "open /var/lib/sotto-services/kms/kms.db for p_abcdefgh23456777 at 192.0.2.1:443: set messaging.egress_roots_file"
	if got := RedactText(useful); got != useful {
		t.Errorf("redacted too much: %s", got)
	}
}

func TestPrivilegedRecordsAreNotKept(t *testing.T) {
	ring, log := newLogger(Appliance)
	log.Debug("packet")
	log.Info("activity", "actor", "u_1")
	kms := log.With("process", "kms")
	kms.Error("unstructured child output", "line", "main.unwrap({0x1f, 0x2e})")
	kms.Error("unstructured child output", "line", "sotto: disk full")
	kms.Warn("session refused", "user", "u_1", "cause", "expired")
	got := ring.Search(Query{Limit: 9})
	if len(got) != 2 || got[0].Process != "kms" || got[0].Details != "cause=expired" || got[1].Details != `line="sotto: disk full"` {
		t.Errorf("%+v", got)
	}
}

func TestAFloodDisplacesOnlyItsOwnKind(t *testing.T) {
	ring, log := newLogger(Appliance)
	log.Error("Disk failed", "err", strings.Repeat("long ", 10_000))
	log.Info("started", "process", "sip")
	for range 2 * capacity {
		log.Info("joined")
	}
	first := ring.Search(Query{Process: "sip", Limit: 1})[0]
	for q, want := range map[Query]int{{}: capacity + 2, {Level: "warn"}: 1, {Search: "disk FAILED"}: 1, {Before: first.At}: 1} {
		q.Limit = 2 * capacity
		if got := ring.Search(q); len(got) != want || len(got[want-1].Details) > maxDetailBytes+3 {
			t.Errorf("%+v: %d records, want %d of bounded size", q, len(got), want)
		}
	}
}

func TestSocketServesOneUser(t *testing.T) {
	ring, log := newLogger("kms")
	log.Info("unsealed")
	for user, want := range map[int]int{os.Geteuid(): 1, os.Geteuid() + 1: 0} {
		socket := filepath.Join(t.TempDir(), "log.sock")
		listener, server := unixsock.Restrict(must.Get(net.Listen("unix", socket))(t), user), &http.Server{Handler: ring.NewHandler()}
		go func() { _ = server.Serve(listener) }()
		must.Eventually(t, func() error {
			if records, err := Fetch(t.Context(), socket, Query{Limit: 9}); len(records) != want || (err == nil) != (want > 0) {
				return errors.Join(fmt.Errorf("user %d: %v", user, records), err)
			}
			return nil
		})
		must.Succeed(t, server.Close())
	}
}
