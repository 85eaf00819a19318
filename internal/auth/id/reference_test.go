package id_test

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/internal/auth/id"
)

func TestReferences(t *testing.T) {
	rooms := id.NewRooms([32]byte{1})
	room := rooms.New()
	reference, compact := id.FormatReference(room), strings.ReplaceAll(room, "-", "")
	if got, _ := rooms.Resolve(reference); got != room {
		t.Errorf("%s resolves to %q, want %s", reference, got, room)
	}
	if _, ok := rooms.Parse(reference); ok {
		t.Error("a reference parses as a room ID")
	}
	for _, bad := range []string{"", "r_", reference + "a", reference[:17], reference + "\n", "r_0000000000000000"} {
		if _, ok := rooms.Resolve(bad); ok {
			t.Errorf("%q resolves", bad)
		}
	}
	const unrelated = "download-recording-archive 123e4567-e89b-12d3-a456-426614174000 abcdefghijklmnopqrstuvwxya"
	for text, want := range map[string]string{
		"room=" + room + " " + room:   "room=" + reference + " " + reference,
		strings.ToUpper(room):         reference,
		room[:len(room)-1]:            reference,
		"s_abc_" + room:               "s_abc_" + reference,
		"stream-" + room + "_1.m3u8":  "stream-" + reference + "_1.m3u8",
		"/whip/-" + compact + "/more": "/whip/" + reference + "/more",
		unrelated:                     unrelated,
	} {
		if got := string(id.RedactRooms([]byte(text))); got != want {
			t.Errorf("RedactRooms(%q) = %q, want %q", text, got, want)
		}
	}
	if got := string(rooms.Redact([]byte(compact + "," + unrelated))); got != reference+","+unrelated {
		t.Errorf("Redact returned %q", got)
	}
}

func FuzzRedactRooms(f *testing.F) {
	room := id.NewRooms([32]byte{1}).Personal("u_1")
	f.Add("/m/", "/token")
	f.Add("aaaaa-bbbbb-ccccc-", "-ddddd-e")
	f.Fuzz(func(t *testing.T, before, after string) {
		if got := string(id.RedactRooms([]byte(before + room + after))); strings.Contains(got, room) {
			t.Errorf("the room ID remains in %q", got)
		}
	})
}
