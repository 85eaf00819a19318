package access

import (
	"log/slog"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/kms/wire"
)

// A client that is refused repeatedly cannot fill the audit chain; suppressed refusals are counted
// (row K6).
func TestRefusalsAreRationed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j := NewAuditLog(nil, "example.org", func() bool { return false }, slog.New(slog.DiscardHandler))
		for range 1000 {
			j.SessionRefused(wire.Caller{Session: "s"}, "early")
		}
		if n := len(j.queue); n != 200 {
			t.Fatalf("%d rows of a thousand refusals at once", n)
		}
		for range 200 {
			if e := <-j.queue; e.Reason != "early" {
				t.Fatalf("%+v", e)
			}
		}
		j.AdminRefused(wire.Caller{User: "u_1", Domain: "example.org"}, "without the right")
		if e := <-j.queue; e.Reason != "without the right" || e.Actor != "u_1@example.org" {
			t.Errorf("authenticated caller: %+v", e)
		}
		time.Sleep(time.Second)
		j.SessionRefused(wire.Caller{Session: "s"}, "early")
		if e := <-j.queue; !strings.Contains(e.Reason, "and 800 refusals") {
			t.Errorf("%+v", e)
		}
	})
}
