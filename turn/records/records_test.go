package records

import (
	"bytes"
	"context"
	"encoding/binary"
	"errors"
	"flag"
	"fmt"
	"hash/crc32"
	"math/rand/v2"
	"net/netip"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/net/stun"
	"github.com/sotto-edge/sotto/test/lab/must"
)

var update = flag.Bool("update", false, "write the file of a new version of the format")

func makeRecord(id string, revision uint64, now time.Time) *Record {
	at := netip.MustParseAddrPort
	return &Record{
		ID: id, Revision: revision, KeepUntil: now.Add(time.Hour), Created: time.Unix(1_700_000_000, 5), Expires: now.Add(10 * time.Minute),
		Path:  Path{at("198.18.1.2:4000"), at("[::]:8443"), netip.MustParseAddr("198.18.0.1")},
		Next:  Path{at("[2001:db8::2]:4001"), at("[2001:db8::1]:3478"), netip.MustParseAddr("2001:db8::1")},
		Bound: at("198.18.0.1:50000"), Relayed: at("198.19.0.9:50000"), Origin: netip.MustParseAddr("198.18.1.3"),
		Realm: "example.org", User: "ann", Credential: "0123456789abcdef", Meeting: "0a0b0c0d", MediaOnly: true,
		Tx: stun.TxID{1, 2, 3}, DontFragment: true, Mobile: true, Tickets: [2]TicketHash{{4}, {5}},
		Permissions: []Permission{{netip.MustParseAddr("198.18.2.2"), now.Add(5 * time.Minute)}},
		Channels:    []Channel{{0x4001, at("198.18.2.2:5000"), now.Add(9 * time.Minute)}},
		Up:          Usage{6, 700}, Down: Usage{8, 1 << 40},
	}
}

func encode(now stamp, all ...*Record) (frames []byte) {
	for _, r := range all {
		frames = appendFrame(frames, Owner{}, now, r)
	}
	return frames
}

// open opens a store on a new file with the given contents.
func open(t *testing.T, contents []byte) *Store {
	path := filepath.Join(t.TempDir(), "records")
	must.Succeed(t, os.WriteFile(path, contents, 0o600))
	s := Open(Config{Path: path})
	t.Cleanup(s.Close)
	return s
}

// openCopy is a start after a kill at this moment.
func openCopy(t *testing.T, s *Store) *Store {
	contents, _ := os.ReadFile(s.file.path)
	return open(t, contents)
}

func listHeld(s *Store) (ids []string) {
	for _, r := range s.ListHeld() {
		ids = append(ids, r.ID)
	}
	return slices.Sorted(slices.Values(ids))
}

func TestFormatOfVersion1(t *testing.T) {
	now := stamp{time.Unix(1_800_000_000, 0), [8]byte{9}, time.Hour}
	all := []*Record{makeRecord("a_live", 77, now.wall), {ID: "a_ended", State: Terminated, KeepUntil: now.wall.Add(terminationRetention)}}
	if *update {
		must.Succeed(t, os.WriteFile(fmt.Sprint("testdata/version", formatVersion), encode(now, all...), 0o644))
	}
	golden := must.Get(os.ReadFile("testdata/version1"))(t)
	if !bytes.Equal(encode(now, all...), golden) {
		t.Error("the encoding has changed without a new version")
	}
	in := newScanner(bytes.NewReader(golden), func(r Reason) { t.Error("skipped:", r) })
	for _, want := range all {
		body, _ := in.readBody()
		if f, _, err := decodeBody(body, now); err != nil || !reflect.DeepEqual(&f.Record, want) {
			t.Errorf("got %+v, error %v; want %+v", f.Record, err, want)
		}
	}
}

func TestDamageLosesOneRecord(t *testing.T) {
	now := stampEncoding()
	a, b, c := encode(now, makeRecord("a", 1, now.wall)), encode(now, makeRecord("b", 1, now.wall)), encode(now, makeRecord("c", 1, now.wall))
	for i := range b {
		flipped := slices.Clone(b)
		flipped[i] ^= 0x40
		for _, damaged := range [][]byte{flipped, b[:max(i, 1)]} {
			intact, skipped := 0, 0
			for in := newScanner(bytes.NewReader(slices.Concat(a, damaged, c, damaged)), func(Reason) { skipped++ }); ; intact++ {
				if _, ok := in.readBody(); !ok {
					break
				}
			}
			if intact != 2 || skipped != 2 {
				t.Fatalf("damage at byte %d: %d frames read and %d skipped, want 2 each", i, intact, skipped)
			}
		}
	}
}

func TestForeignAndStaleRecordsAreCounted(t *testing.T) {
	now := stampEncoding()
	future := encode(now, makeRecord("future", 1, now.wall))
	future[len(marker)]++
	future = binary.BigEndian.AppendUint32(future[:len(future)-checksumSize], crc32.Checksum(future[:len(future)-checksumSize], castagnoli))
	old, ahead := stamp{wall: now.wall.Add(-2 * time.Hour)}, stamp{wall: now.wall.Add(time.Hour)}
	s := open(t, slices.Concat(
		future, appendFrame(nil, Owner{1}, now, makeRecord("other", 1, now.wall)), encode(old, makeRecord("old", 1, old.wall)),
		encode(now, makeRecord("ahead", 1, now.wall)), encode(ahead, makeRecord("ahead", 2, ahead.wall)), encode(now, makeRecord("good", 1, now.wall)),
	))
	if held, foreign, stale := listHeld(s), s.CountSkipped(Foreign), s.CountSkipped(Stale); !slices.Equal(held, []string{"good"}) || foreign != 2 || stale != 2 {
		t.Errorf("held %v, %d foreign, %d stale", held, foreign, stale)
	}
}

func TestStepOfTheWallClockChangesNoLifetime(t *testing.T) {
	then := stamp{time.Unix(1_800_000_000, 0), [8]byte{1}, time.Hour}
	b := encode(then, makeRecord("a", 1, then.wall))
	for _, wall := range []time.Duration{4 * time.Minute, time.Minute, -time.Hour, time.Hour} {
		now := stamp{then.wall.Add(wall), then.boot, then.uptime + 4*time.Minute}
		f, known, err := decodeBody(b[headerSize:len(b)-checksumSize], now)
		if left := f.Expires.Sub(now.wall); err != nil || !known || left != 6*time.Minute {
			t.Errorf("the wall clock has moved by %v in 4 minutes: %v left, error %v", wall, left, err)
		}
	}
}

func TestMergeInAnyOrder(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		now := stamp{wall: time.Now()}
		used := makeRecord("live", 3, now.wall)
		used.Up.Packets++
		shortened := makeRecord("shortened", 2, now.wall)
		shortened.Expires = now.wall
		all := []*Record{
			makeRecord("live", 1, now.wall), makeRecord("live", 3, now.wall), used, makeRecord("shortened", 1, now.wall), shortened,
			makeRecord("ended", 9, now.wall),
			{ID: "ended", State: Ended, KeepUntil: now.wall.Add(time.Minute)},
			{ID: "terminated", State: Ended, KeepUntil: now.wall.Add(time.Minute)},
			{ID: "terminated", State: Terminated, KeepUntil: now.wall.Add(2 * time.Hour)},
		}
		want := []*Record{used, shortened.removeClient(), {ID: "ended", State: Ended, KeepUntil: now.wall.Add(time.Hour)}, all[len(all)-1]}
		random := rand.New(rand.NewPCG(1, 2))
		for range 20 {
			s := open(t, nil)
			for _, i := range random.Perm(2 * len(all)) {
				s.Merge(encode(now, all[i/2]), now.wall, nil)
			}
			s.removeExpired()
			for _, r := range want {
				if got := s.Find(r.ID); !bytes.Equal(encode(now, got), encode(now, r)) {
					t.Fatalf("got %+v, want %+v", got, r)
				}
			}
		}
	})
}

func TestSlowSubscriberGetsSnapshot(t *testing.T) {
	s, peer := open(t, nil), open(t, nil)
	sub := s.Subscribe(func(r *Record) bool { return r.ID != "0" })
	defer sub.Close()
	next := func() Batch {
		b := must.Get(sub.Next(t.Context()))(t)
		if peer.Merge(b.Frames, b.Encoded, nil); len(b.Frames) > MaxBatchSize {
			t.Fatalf("a batch of %d bytes", len(b.Frames))
		}
		return b
	}
	if b := next(); !b.BeginsSnapshot || !b.EndsSnapshot {
		t.Errorf("the first batch: %+v", b)
	}
	for i := range maxChanges + 1 {
		s.Put(makeRecord(fmt.Sprint(i), 1, time.Now()))
	}
	b := next()
	if !b.BeginsSnapshot || b.Position != 0 {
		t.Errorf("after too many changes: snapshot %t, position %d", b.BeginsSnapshot, b.Position)
	}
	for !b.EndsSnapshot {
		b = next()
	}
	if held := peer.Stats().Held; held != maxChanges {
		t.Errorf("the peer holds %d records, want %d", held, maxChanges)
	}

	s.SetStandbyHook(func(_ context.Context, position uint64) []string {
		if b := next(); b.BeginsSnapshot || b.Position < position || peer.Find("1").State != Terminated {
			t.Errorf("position %d of %d, snapshot %t", b.Position, position, b.BeginsSnapshot)
		}
		return []string{"far"}
	})
	s.Terminate("1")
	if unreached, err := s.Confirm(t.Context(), "1"); err != nil || !slices.Equal(unreached, []string{"far"}) {
		t.Errorf("unreached %v, error %v", unreached, err)
	}
	must.Succeed(t, peer.Sync(t.Context()))
	if r := openCopy(t, peer).Find("1"); r == nil || r.State != Terminated {
		t.Errorf("the peer's file has %+v", r)
	}
}

// Whenever the process is killed, also during a compaction, the file has what it had before.
func TestFileIsAlwaysWhole(t *testing.T) {
	now := stampEncoding()
	s := open(t, encode(now, makeRecord("first", 1, now.wall)))
	for i := range 20 {
		id := fmt.Sprint("ended", i)
		s.Put(makeRecord(id, 1, time.Now()))
		s.Terminate(id)
		if openCopy(t, s).Find("first") == nil {
			t.Fatal("a record is lost")
		}
		must.Get(s.Confirm(t.Context(), id))(t)
		if n := bytes.Count(must.Get(os.ReadFile(s.file.path))(t), []byte("example.org")); n != 1 {
			t.Fatalf("%d live records after a termination, want 1", n)
		}
	}
}

func TestFileIsBoundedAndForgets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := open(t, nil)
		getSize := func() int64 {
			time.Sleep(2 * writeDelay)
			synctest.Wait()
			return must.Get(os.Stat(s.file.path))(t).Size()
		}
		for revision := range uint64(200) {
			for i := range 200 {
				s.Put(makeRecord(fmt.Sprint(i), 1+revision, time.Now()))
			}
			if size := getSize(); size > slackBytes+300_000 {
				t.Fatalf("%d bytes", size)
			}
		}
		if r := openCopy(t, s).Find("0"); r == nil || r.Revision != 200 {
			t.Errorf("the file has %+v", r)
		}
		s.Skip(s.Find("0"), Quota)
		if time.Sleep(MaxLifetime + compactInterval); getSize() != 0 || len(s.held)+len(s.ends)+len(s.heldPaths) != 0 {
			t.Errorf("%d bytes, %d records and %d ends are left", getSize(), len(s.held), len(s.ends))
		}
	})
}

func TestUnwritableFileHeals(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		path := filepath.Join(t.TempDir(), "records")
		must.Succeed(t, os.MkdirAll(filepath.Join(path, "obstacle"), 0o700))
		s := Open(Config{Path: path})
		defer s.Close()
		s.Put(makeRecord("kept", 1, time.Now()))
		s.Terminate("ended")
		_, err := s.Confirm(t.Context(), "ended")
		if unsaved, ok := errors.AsType[*UnsavedError](err); !ok || !unsaved.MayReturn || s.Err() == nil {
			t.Fatalf("the termination: %v; the store: %v", err, s.Err())
		}
		must.Succeed(t, os.RemoveAll(path))
		time.Sleep(2 * retryInterval)
		synctest.Wait()
		if next := openCopy(t, s); s.Err() != nil || next.Find("kept") == nil || next.Find("ended") == nil {
			t.Errorf("error %v, held %v", s.Err(), listHeld(next))
		}
	})
}

func FuzzDecode(f *testing.F) {
	now := stamp{wall: time.Unix(1_800_000_000, 0)}
	b := encode(now, makeRecord("a", 1, now.wall))
	f.Add(b)
	f.Add(b[headerSize : len(b)-checksumSize])
	f.Fuzz(func(t *testing.T, b []byte) {
		for in, ok := newScanner(bytes.NewReader(b), func(Reason) {}), true; ok; {
			_, ok = in.readBody()
		}
		read, _, err := decodeBody(b, now) // no mutation would pass the checksum
		if err != nil || len(b) > maxBodySize/2 {
			return
		}
		if read.Expires.After(now.wall.Add(MaxLifetime)) {
			t.Fatalf("it expires at %v", read.Expires)
		}
		again := encode(now, &read.Record)
		if next, _, err := decodeBody(again[headerSize:len(again)-checksumSize], now); err != nil || !bytes.Equal(encode(now, &next.Record), again) {
			t.Fatalf("%+v changes when it is written again: %v", read.Record, err)
		}
	})
}

func FuzzDecodePeerBody(f *testing.F) {
	sent, received := stamp{wall: time.Unix(1_800_000_000, 0)}, stamp{wall: time.Unix(1_700_000_000, 0)}
	encodeBody := func(now stamp, r *Record) []byte {
		b := encode(now, r)
		return b[headerSize : len(b)-checksumSize]
	}
	live := encodeBody(sent, makeRecord("a", 1, sent.wall))
	f.Add(live)
	f.Add(live[:len(live)/2])
	f.Add(encodeBody(sent, &Record{ID: "a", State: Terminated, KeepUntil: sent.wall.Add(time.Hour)}))
	f.Fuzz(func(t *testing.T, body []byte) {
		r, err := decodePeerBody(body, received.wall)
		if err != nil || len(body) > maxBodySize/2 {
			return
		}
		if r.Expires.After(received.wall.Add(MaxLifetime)) || r.KeepUntil.After(received.wall.Add(terminationRetention)) {
			t.Fatalf("it expires at %v, and is kept until %v", r.Expires, r.KeepUntil)
		}
		again := encodeBody(received, r)
		if next, err := decodePeerBody(again, received.wall); err != nil || !bytes.Equal(encodeBody(received, next), again) {
			t.Fatalf("%+v changes when it is sent on: %v", r, err)
		}
	})
}

func BenchmarkEncode(b *testing.B) {
	now := stampEncoding()
	r, buffer := makeRecord("a_0123456789abcdef", 1, now.wall), []byte(nil)
	b.ReportAllocs()
	for b.Loop() {
		buffer = appendFrame(buffer[:0], Owner{}, now, r)
	}
}

func TestMergeIgnoresThePeersClock(t *testing.T) {
	for _, skew := range []time.Duration{-3 * time.Hour, 3 * time.Hour} {
		s, here, there := open(t, nil), time.Now(), stamp{wall: time.Now().Add(skew)}
		sent := makeRecord("a", 1, there.wall)
		s.Merge(encode(there, sent), here, nil)
		if got, want := s.Find("a"), here.Add(sent.Expires.Sub(there.wall)); got == nil || !got.Expires.Equal(want) {
			t.Errorf("from a clock that is off by %s: %+v, want the expiry %s", skew, got, want)
		}
	}
}

func TestMergeCountsRecordsThatAreTooMany(t *testing.T) {
	s, now := open(t, nil), stampEncoding()
	s.Close() // the file would take most of the time
	filler := makeRecord("", 1, now.wall)
	for i := range maxHeld {
		s.held[strconv.Itoa(i)] = filler
	}
	frames := slices.Concat(encode(now, makeRecord("new", 2, now.wall)), encode(now, makeRecord("0", 2, now.wall)),
		encode(now, &Record{ID: "1", State: Terminated, KeepUntil: now.wall.Add(time.Hour)}))
	if skipped := s.Merge(frames, now.wall, nil); skipped != 1 || s.CountSkipped(Overflow) != 1 || s.Find("0").Revision != 2 || s.Find("1").State != Terminated {
		t.Errorf("a full store has skipped %d records, want only the new one", skipped)
	}
}
