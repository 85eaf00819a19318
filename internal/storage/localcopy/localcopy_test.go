package localcopy

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestOnlyACurrentCopyIsRead(t *testing.T) {
	d := must.Get(Open(t.TempDir(), [32]byte{1}, time.Hour))(t)
	for age, want := range map[time.Duration]error{0: nil, 59 * time.Minute: nil, 61 * time.Minute: ErrExpired, -time.Hour: ErrExpired} {
		must.Succeed(t, d.Write("rooms", time.Now().Add(-age), "value"))
		var got string
		if _, err := d.Read("rooms", &got); !errors.Is(err, want) || !errors.Is(d.FindProblems(), want) || want == nil && got != "value" {
			t.Errorf("at an age of %v: %q, %v", age, got, err)
		}
	}
}

func TestDamageIsReported(t *testing.T) {
	d := must.Get(Open(t.TempDir(), [32]byte{1}, time.Hour))(t)
	must.Succeed(t, errors.Join(d.Write("rooms", time.Now(), 1), d.Write("devices", time.Now(), 1)))
	whole := must.Get(os.ReadFile(d.path + "/rooms"))(t)
	cases := [][]byte{must.Get(os.ReadFile(d.path + "/devices"))(t)}
	for i := range whole {
		flipped := slices.Clone(whole)
		flipped[i] ^= 1
		cases = append(cases, flipped, whole[:i])
	}
	for _, damaged := range cases {
		must.Succeed(t, os.WriteFile(d.path+"/rooms", damaged, 0o600))
		if _, err := d.Read("rooms", new(int)); !errors.Is(err, ErrDamaged) || d.FindProblems() == nil {
			t.Fatalf("%x: %v", damaged, err)
		}
	}
}

func TestTurningOffDeletesTheCopies(t *testing.T) {
	dir := t.TempDir()
	for _, lifetime := range []time.Duration{time.Hour, 0} {
		d := must.Get(Open(dir, [32]byte{}, lifetime))(t)
		must.Succeed(t, d.Write("rooms", time.Now(), 1))
	}
	if _, err := os.Stat(dir + "/local-copy"); !errors.Is(err, fs.ErrNotExist) {
		t.Error(err)
	}
}
