package issuer

import (
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/grant"
)

func TestCompactionKeepsWipesAndRevocations(t *testing.T) {
	s, until, revoked := NewStatuses(), time.Now(), grant.FormatRevocationID("d_revoked")
	s.Apply(StatusPage{Devices: []DeviceStatus{{ID: "d_out", Until: until}, {ID: "d_wiped", Wiped: true, Until: until}, {ID: revoked, Until: until}}})
	s.compactRecords(until.Add(time.Hour))
	for id, want := range map[string]DeviceState{"d_out": DeviceActive, "d_wiped": DeviceWiped, revoked: DeviceEnded} {
		if got := s.Device(id); got != want {
			t.Errorf("%s: state %d, want %d", id, got, want)
		}
	}
}
