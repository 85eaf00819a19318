package regular_test

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/control/destination"
	"github.com/sotto-edge/sotto/control/lineage"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// interruptedPlace ends the process's context right after an upload.
type interruptedPlace struct {
	destination.Place
	kill func()
}

func (p interruptedPlace) Put(ctx context.Context, name string, from *os.File) error {
	defer p.kill()
	return p.Place.Put(ctx, name, from)
}

func TestOnlyForgottenBackupsBeginALine(t *testing.T) {
	suite.SkipIfShort(t)
	returnFromImage := func(s *site, change func(*regular.Status)) {
		image := s.pass(time.Hour)
		s.pass(time.Hour)
		change(&image)
		must.Succeed(s, regular.Write(s.cfg.Dir, s.cfg.Where, image))
		s.restart()
	}
	swapDisks := func(s *site, share string) {
		must.Succeed(s, os.MkdirAll(share+".other", 0o700), os.Rename(share, share+".away"), os.Rename(share+".other", share), os.Rename(share+".away", share+".other"))
	}
	killAfterUpload := func(s *site) {
		ctx, kill := context.WithCancel(s.Context())
		cfg := s.cfg
		cfg.Place, s.now = interruptedPlace{cfg.Place, kill}, s.now.Add(time.Hour)
		must.Get(regular.Open(cfg))(s).Step(ctx, s.now)
		s.restart()
	}
	for name, c := range map[string]struct {
		lines int
		event func(s *site, share string)
	}{
		"image": {1, func(s *site, _ string) { returnFromImage(s, func(*regular.Status) {}) }},
		"image of an earlier release": {1, func(s *site, _ string) {
			returnFromImage(s, func(image *regular.Status) { image.Checked, image.Gaps = time.Time{}, "" })
		}},
		"image whose share is mounted late": {1, func(s *site, share string) {
			returnFromImage(s, func(*regular.Status) {})
			must.Succeed(s, os.Rename(share, share+".away"))
			s.pass(time.Hour)
			s.restart()
			must.Succeed(s, os.Rename(share+".away", share))
		}},
		"image whose clock is behind": {1, func(s *site, _ string) {
			returnFromImage(s, func(*regular.Status) { s.pass(72 * time.Hour) })
			s.pass(-73*time.Hour + time.Minute)
			if status := s.pass(time.Hour); status.Overlap != "" {
				s.Error(status.Overlap)
			}
		}},
		"image whose clock is before its own backups": {1, func(s *site, _ string) {
			returnFromImage(s, func(*regular.Status) {})
			s.pass(-1000 * time.Hour)
		}},
		"image on the other disk": {1, func(s *site, share string) {
			returnFromImage(s, func(*regular.Status) {})
			swapDisks(s, share)
			for range 70 { // more than the status has gaps
				s.pass(time.Hour)
			}
			s.restart()
			swapDisks(s, share)
		}},
		"snapshot that resumes on the other disk": {1, func(s *site, share string) {
			s.pass(time.Hour)
			suspended := *s.keeper
			s.pass(time.Hour)
			*s.keeper = suspended
			swapDisks(s, share)
			s.pass(time.Hour)
			swapDisks(s, share)
		}},
		"image of an earlier release whose clock is behind": {1, func(s *site, _ string) {
			returnFromImage(s, func(image *regular.Status) {
				image.Checked, image.Gaps = time.Time{}, ""
				s.pass(time.Hour)
			})
			s.pass(-9 * time.Hour)
		}},
		"image on the other disk whose clock stays behind": {1, func(s *site, share string) {
			returnFromImage(s, func(*regular.Status) { s.pass(time.Hour) })
			swapDisks(s, share)
			s.pass(-time.Hour) // the time of the first forgotten backup
			for range 5 {
				s.pass(time.Hour)
			}
			swapDisks(s, share)
		}},
		"snapshot that resumes on the other disk within an interval": {1, func(s *site, share string) {
			s.pass(time.Hour)
			suspended := *s.keeper
			s.now = s.now.Add(10 * time.Minute)
			s.keeper.BackUpNow(s.Context(), s.now)
			*s.keeper = suspended
			swapDisks(s, share)
			s.pass(50 * time.Minute)
			s.pass(time.Hour)
			swapDisks(s, share)
		}},
		"disk that was updated from the other while it was away": {0, func(s *site, share string) {
			s.pass(time.Hour)
			swapDisks(s, share)
			s.pass(time.Hour)
			s.pass(time.Hour)
			must.Succeed(s, os.CopyFS(share+".other", os.DirFS(share)))
			s.pass(time.Hour)
			swapDisks(s, share)
		}},
		"rotated disks after the clock was set back": {0, func(s *site, share string) {
			s.pass(5 * time.Hour)
			s.pass(-270 * time.Minute)
			swapDisks(s, share)
			s.pass(10 * time.Hour)
			swapDisks(s, share)
		}},
		"kill after an upload, and then the other disk": {0, func(s *site, share string) {
			killAfterUpload(s)
			swapDisks(s, share)
			s.pass(time.Hour)
			swapDisks(s, share)
		}},
		"rotated disks": {0, func(s *site, share string) {
			for range 4 {
				swapDisks(s, share)
				s.pass(5 * time.Hour)
				s.restart()
				s.pass(time.Hour)
			}
		}},
		"clock that was years ahead": {0, func(s *site, _ string) {
			s.pass(20000 * time.Hour)
			s.pass(-19999 * time.Hour)
			s.restart()
		}},
		"clock of an earlier release that was ahead": {0, func(s *site, _ string) {
			s.pass(20000 * time.Hour)
			status := s.pass(-19999 * time.Hour)
			status.Checked, status.Gaps = time.Time{}, ""
			must.Succeed(s, regular.Write(s.cfg.Dir, s.cfg.Where, status))
			s.restart()
		}},
		"image after a clock that was years ahead": {1, func(s *site, _ string) {
			s.pass(20000 * time.Hour)
			image := s.pass(-19999 * time.Hour)
			s.pass(time.Hour)
			must.Succeed(s, regular.Write(s.cfg.Dir, s.cfg.Where, image))
			s.restart()
		}},
		"kill after an upload": {0, func(s *site, _ string) { killAfterUpload(s) }},
		"kill after the first upload to a disk": {0, func(s *site, share string) {
			swapDisks(s, share)
			killAfterUpload(s)
		}},
		"clock set back": {0, func(s *site, _ string) {
			s.pass(150 * time.Minute)
			s.pass(-140 * time.Minute)
		}},
		"renamed destination": {0, func(s *site, _ string) {
			s.cfg.Where = "the same share"
			s.restart()
		}},
	} {
		t.Run(name, func(t *testing.T) {
			share := t.TempDir() + "/share"
			must.Succeed(t, os.Mkdir(share, 0o700))
			s := newSite(t, place.Folder{In: share, Name: "core"})
			var line lineage.Line
			var lines int
			s.cfg.GetLine = func(context.Context) (lineage.Line, error) { return line, nil }
			s.cfg.RecordRewind = func(_ context.Context, parent lineage.Line, r lineage.Rewind) (lineage.Line, error) {
				line, lines = r.BeginLine(parent), lines+1
				return line, nil
			}
			s.cfg.DetectOverlap = true
			s.restart()
			imaged := s.pass(0).Made.Add(time.Hour)
			c.event(s, share)
			for range 4 {
				if status := s.pass(time.Hour); status.Why != "" || status.Overlap != "" {
					t.Errorf("status: %+v", status)
				}
			}
			if lines != c.lines || lines > 0 && !line.From.Equal(imaged) {
				t.Errorf("%d new lines, want %d; the last is %+v", lines, c.lines, line)
			}
		})
	}
}
