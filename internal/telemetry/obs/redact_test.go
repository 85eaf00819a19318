package obs_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

func TestLogAdmitsToNoMeeting(t *testing.T) {
	room, code, claims := id.NewRooms([32]byte{}).New(), id.NewCode(), "eyJhdWQiOiJqb2luIiwicm9vbSI6"
	for _, format := range []string{"text", "json"} {
		var out strings.Builder
		log, control := obs.NewLogger(&out)
		if err := control.Set(format, "info"); err != nil {
			t.Fatal(err)
		}
		log.With("room", room).Info("join "+room, "err", errors.New("export "+room), "list", []string{room, code, "st1." + claims + ".c2ln"})
		got := out.String()
		if strings.Count(got, id.FormatReference(room)) != 4 || strings.Contains(got, code) || strings.Contains(got, claims) {
			t.Errorf("%s: %s", format, got)
		}
	}
}
