package record_test

import (
	"errors"
	"math"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/sfu/tap"
	"github.com/sotto-edge/sotto/test/lab/mediatest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// On a disk that is full for a while the recording loses what it cannot write, says so, and goes on when there is room.
func TestDiskFull(t *testing.T) {
	sig := newSignal(t)
	dir := t.TempDir()
	suite.RequireKernel(t, "a tmpfs mount", syscall.Mount("tmpfs", dir, "tmpfs", 0, "size=256k"))
	t.Cleanup(func() { _ = syscall.Unmount(dir, syscall.MNT_DETACH) })
	r := newRecorder(t, record.Config{Directory: dir, Interval: time.Millisecond})
	t.Cleanup(func() { _ = r.Close() })
	o := make(owner, 1)
	rec := start(t, r, record.Options{Owner: o})
	a := newStream(rec.Add(record.TrackOptions{Kind: rtp.KindAudio, Epoch: epoch}), rtp.Opus, sec)
	v := newStream(rec.Add(record.TrackOptions{Kind: rtp.KindVideo, Epoch: epoch}), rtp.VP8, sec)
	until := func(what string, ok func(record.Info) bool) {
		t.Helper()
		for end := time.Now().Add(patience); !ok(rec.Info()); runtime.Gosched() {
			if time.Now().After(end) {
				t.Fatalf("%s: %+v", what, rec.Info())
			}
		}
	}
	play := func(from, to int64) {
		t.Helper()
		a.sounds(sig, from, to)
		v.pictures(sig, from, to)
		until("not all is taken", func(i record.Info) bool { return i.Packets == a.put+v.put })
	}
	play(0, 1500*ms)
	until("nothing is written", func(i record.Info) bool { return i.Bytes > 2000 })
	fill := filepath.Join(dir, "filler")
	f, err := os.Create(fill)
	if err != nil {
		t.Fatal(err)
	}
	for err == nil {
		_, err = f.Write(make([]byte, 4096))
	}
	if !errors.Is(err, syscall.ENOSPC) {
		t.Fatal(err)
	}
	// Files grow by pages of 4 KiB here: what a second takes is less, so that it takes more of them to fail.
	for i := range int64(10) {
		a.start, a.ts = sec+i*5*sec, uint32(i*5*48000)
		v.start, v.ts = sec+i*5*sec, uint32(i*5*90000)
		play(1500*ms, 5*sec)
	}
	until("nothing is lost", func(i record.Info) bool { return i.Lost > 0 })
	if err := errors.Join(f.Close(), os.Remove(fill)); err != nil {
		t.Fatal(err)
	}
	a.start, a.ts = 51*sec, 50*48000
	v.start, v.ts = 51*sec, 50*90000
	play(0, 5*sec)
	path, m := finish(t, dir, rec)
	gaps := 0
	for _, tr := range m.Tracks {
		for _, g := range tr.Gaps {
			if g.Reason == record.GapDisk {
				gaps++
			}
		}
		if tr.NotWritten == 0 {
			continue
		}
		if p := mediatest.NewProbe(t, filepath.Join(path, tr.Files[0].Name)); math.Abs(p.Duration-55) > 0.5 {
			t.Errorf("%s: %+v", tr.Kind, p)
		}
	}
	if gaps == 0 {
		t.Errorf("no gap in the manifest: %+v %+v", m.Tracks[0], m.Tracks[1])
	}
	select {
	case why := <-o: // the free space is looked at each second, so that it may have been seen
		if why != record.DiskFull {
			t.Errorf("given up by %q", why)
		}
	default:
	}
}

// A file that may not grow any more is followed by another one. If that takes nothing either, though the manifest can be written, the
// recording is given up.
func TestFileLimit(t *testing.T) {
	suite.SkipIfShort(t)
	const inside = "SOTTO_RECORD_FILE_LIMIT"
	if os.Getenv(inside) == "" { // the limit is one of the process, and this one has files of its own to write
		cmd := exec.Command(os.Args[0], "-test.run=^TestFileLimit$")
		cmd.Env = append(os.Environ(), inside+"=1")
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, out)
		}
		return
	}
	sig := newSignal(t)
	for _, tt := range []struct {
		name   string
		limit  uint64 // bytes of a file
		muted  bool   // after five seconds; and the limit ends
		goesOn bool
	}{{"of some seconds", 30_000, false, true}, {"of less than a page", 2500, false, false}, {"for a while", 2500, true, true}} {
		t.Run(tt.name, func(t *testing.T) {
			limit := func(n uint64) {
				if err := syscall.Setrlimit(syscall.RLIMIT_FSIZE, &syscall.Rlimit{Cur: n, Max: math.MaxUint64}); err != nil {
					t.Fatal(err)
				}
			}
			limit(tt.limit)
			synctest.Test(t, func(t *testing.T) {
				dir := t.TempDir()
				o := make(owner, 1)
				rec := start(t, newRecorder(t, record.Config{Directory: dir}), record.Options{Owner: o})
				a := newStream(rec.Add(record.TrackOptions{Kind: rtp.KindAudio, Epoch: epoch}), rtp.Opus, sec)
				if tt.muted {
					for at := int64(0); at < 5*sec; at += sec {
						a.sounds(sig, at, at+sec)
						time.Sleep(time.Second)
					}
					a.note(tap.Muted, 5*sec)
					time.Sleep(500 * time.Millisecond)
					limit(math.MaxUint64)
					time.Sleep(20 * time.Second)
					select {
					case why := <-o:
						t.Errorf("given up by %q, though the disk works again", why)
					default:
					}
					finish(t, dir, rec)
					return
				}
				for i := range int64(10) { // without the silence, which takes no room
					a.start, a.ts = sec+i*3*sec, uint32(i*3*48000)
					for at := 2 * sec; at < 5*sec; at += sec {
						a.sounds(sig, at, at+sec)
						time.Sleep(time.Second)
					}
				}
				path, m := finish(t, dir, rec)
				files := m.Tracks[0].Files
				select {
				case why := <-o:
					if tt.goesOn || why != record.DiskFail || len(files) > 2 {
						t.Errorf("given up by %q with %d files", why, len(files))
					}
					return
				default:
				}
				if !tt.goesOn {
					t.Fatalf("not given up, %d files", len(files))
				}
				sum := 0.0
				for _, f := range files {
					sum += mediatest.NewProbe(t, filepath.Join(path, f.Name)).Duration
				}
				if last := files[len(files)-1]; sum < 20 || math.Abs(last.OffsetSeconds+last.DurationSeconds-30) > 2 || len(files) > 6 {
					t.Errorf("%d files of %v s together, the last at %v s", len(files), sum, last.OffsetSeconds)
				}
				if g := m.Tracks[0].Gaps; len(g) < len(files)-1 || g[0].Reason != record.GapDisk {
					t.Errorf("gaps: %+v", g)
				}
			})
		})
	}
}
