package signaling

import (
	"strconv"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/signaling/apptoken"
)

func TestRemovedSubjectsStayUntilTheirTokensExpire(t *testing.T) {
	var door Door
	now := time.Now().UnixMilli()
	door.barSubject("expired", now-(25*time.Hour).Milliseconds())
	for i := range maxRemovedSubjects {
		door.Barred = appendBarred(door.Barred, "h_"+strconv.Itoa(i))
		if !door.barSubject(apptoken.HashSubject(strconv.Itoa(i)), now) {
			t.Fatalf("subject %d does not fit", i)
		}
	}
	if door.barSubject("further", now) || !door.barSubject(apptoken.HashSubject("1"), now-5) || len(door.Barred) != maxBarred+maxRemovedSubjects {
		t.Errorf("%d entries at the limit", len(door.Barred))
	}
	for session, refused := range map[*apptoken.Session]bool{
		{Subject: "0"}: true, {Subject: "1", IssuedAtMs: now}: true, {Subject: "0", IssuedAtMs: now + 1}: false, {Subject: "other"}: false, {}: false,
	} {
		if got := door.checkRemoval(session); (got != nil) != refused {
			t.Errorf("%+v: %v", session, got)
		}
	}
}

func FuzzSubjectEntry(f *testing.F) {
	f.Add("a:b c", "subject:x:1")
	f.Fuzz(func(t *testing.T, subject, stored string) {
		door := Door{Barred: []string{stored}}
		if door.barSubject(apptoken.HashSubject(subject), time.Now().UnixMilli()); door.checkRemoval(&apptoken.Session{Subject: subject}) == nil {
			t.Errorf("%q is admitted under %q", subject, door.Barred)
		}
	})
}
