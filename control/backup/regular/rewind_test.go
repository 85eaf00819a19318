package regular_test

import (
	"context"
	"os"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/control/backup/regular"
	"github.com/sotto-edge/sotto/internal/control/lineage"
	"github.com/sotto-edge/sotto/internal/lab/must"
)

// interruptedPlace ends the process's context right after an upload.
type interruptedPlace struct {
	regular.Place
	kill func()
}

func (p interruptedPlace) Put(ctx context.Context, name string, from *os.File) error {
	defer p.kill()
	return p.Place.Put(ctx, name, from)
}

func TestOnlyForgottenBackupsBeginALine(t *testing.T) {
	returnFromImage := func(s *site, change func(*regular.Status)) {
		image := s.pass(time.Hour)
		s.pass(time.Hour)
		change(&image)
		must.Succeed(s, regular.Write(s.cfg.Dir, s.cfg.Where, image))
		s.restart()
	}
	for name, c := range map[string]struct {
		lines int
		event func(s *site, share string)
	}{
		"image": {1, func(s *site, _ string) { returnFromImage(s, func(*regular.Status) {}) }},
		"image of an earlier release": {1, func(s *site, _ string) {
			returnFromImage(s, func(image *regular.Status) { image.Checked = time.Time{} })
		}},
		"image whose share is mounted late": {1, func(s *site, share string) {
			returnFromImage(s, func(*regular.Status) {})
			must.Succeed(s, os.Rename(share, share+".away"))
			s.pass(time.Hour)
			s.restart()
			must.Succeed(s, os.Rename(share+".away", share))
		}},
		"kill after an upload": {0, func(s *site, _ string) {
			ctx, kill := context.WithCancel(s.Context())
			cfg := s.cfg
			cfg.Place, s.now = interruptedPlace{cfg.Place, kill}, s.now.Add(time.Hour)
			must.Get(regular.Open(cfg))(s).Step(ctx, s.now)
			s.restart()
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
			share := t.TempDir()
			s := newSite(t, place.Folder{In: share, Name: "core"})
			var line lineage.Line
			var lines int
			s.cfg.Internal.GetLine = func(context.Context) (lineage.Line, error) { return line, nil }
			s.cfg.Internal.BeginLine = func(_ context.Context, parent lineage.Line, from, now time.Time) (lineage.Line, error) {
				line, lines = lineage.Begin(parent.ID, from, now), lines+1
				return line, nil
			}
			s.cfg.Internal.DetectOverlap = true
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
