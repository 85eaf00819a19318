package records

import (
	"bytes"
	"os"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestOnlyStandbysNeedReleases(t *testing.T) {
	for _, standbys := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			now := stampEncoding()
			s := open(t, encode(now, &Record{ID: "loaded", State: Ended, KeepUntil: now.wall.Add(time.Hour)}))
			if synctest.Wait(); standbys {
				s.MarkShared()
			}
			s.Put(makeRecord("released", 1, now.wall))
			time.Sleep(time.Second)
			s.Put(&Record{ID: "released", State: Ended})
			s.Terminate("terminated")
			time.Sleep(compactInterval + time.Second)
			for _, s := range []*Store{s, openCopy(t, s)} {
				if r := s.Find("released"); (r != nil) != standbys || s.Find("terminated") == nil || s.Find("loaded") == nil {
					t.Errorf("standbys %t: the release is %+v, or another end is lost", standbys, r)
				}
			}
		})
	}
}

func TestReleasesDisplaceNoTermination(t *testing.T) {
	suite.SkipIfShort(t)
	s := open(t, nil)
	s.Close() // the file would take most of the time
	for i := range maxEnds {
		s.Terminate(strconv.Itoa(i))
	}
	for i := range maxEnds + 10 {
		s.Put(&Record{ID: "r" + strconv.Itoa(i), State: Ended, KeepUntil: time.Now().Add(time.Hour)})
	}
	for i := range maxEnds {
		if s.Find(strconv.Itoa(i)) == nil {
			t.Fatal("a termination is forgotten")
		}
	}
	if s.Terminate("another"); len(s.listIDs()) != 2*maxEnds {
		t.Errorf("%d ends, want %d", len(s.ends), 2*maxEnds)
	}
}

func TestExpiredRecordNamesNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, shortened, older := open(t, nil), makeRecord("a", 2, time.Now()), makeRecord("a", 1, time.Now())
		older.Expires = older.KeepUntil
		s.Put(shortened)
		time.Sleep(time.Until(shortened.Expires) + compactInterval + time.Second)
		file := must.Get(os.ReadFile(s.file.path))(t)
		for _, private := range [][]byte{[]byte(shortened.User), shortened.Path.Client.Addr().AsSlice(), shortened.Origin.AsSlice(), shortened.Channels[0].Peer.Addr().AsSlice()} {
			if bytes.Contains(file, private) {
				t.Errorf("the file has %q", private)
			}
		}
		next := openCopy(t, s)
		if next.Put(older); next.Find("a").Revision != 2 {
			t.Error("an earlier revision with a longer lifetime returns")
		}
	})
}
