package backups

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/control/backup"
	"github.com/sotto-edge/sotto/control/lineage"
)

// lineSelection is the line that a restore uses, among those of the first catalog that it opens.
type lineSelection struct {
	chosen lineage.Span
	spans  []lineage.Span
	newest time.Time // of any line's backups, unless it is in the future
}

// selectLine returns the named line, or else that of the newest backup up to a time. It fails rather than
// choose between lines that overlap.
func selectLine(spans []lineage.Span, name string, limit time.Time) (chosen lineage.Span, _ error) {
	var candidates []lineage.Span
	var newest time.Time
	for _, s := range spans {
		i := slices.IndexFunc(s.Times, func(t time.Time) bool { return !t.After(limit) })
		if i < 0 {
			continue
		}
		candidates = append(candidates, s)
		if (name == "" || name == lineage.FormatID(s.ID)) && s.Times[i].After(newest) {
			chosen, newest = s, s.Times[i]
		}
	}
	if name != "" {
		// An earlier time selects what the line has inherited.
		i := slices.IndexFunc(spans, func(s lineage.Span) bool { return name == lineage.FormatID(s.ID) })
		if i < 0 {
			return chosen, fmt.Errorf("the line %q has no readable backup. These lines have one:%s", name, describeLines(spans))
		} else if newest.IsZero() {
			chosen = spans[i]
		}
		return chosen, nil
	}
	candidates = slices.DeleteFunc(candidates, func(s lineage.Span) bool { return s.Header != chosen.Header && !s.Overlaps(chosen) })
	if len(candidates) > 1 && slices.ContainsFunc(candidates, func(s lineage.Span) bool { return s.Rewound }) {
		return chosen, fmt.Errorf("a machine went back in time, as after its return from an image, so each of these lines has changes that another lacks. "+
			"Repeat the command with the line to keep:%s", describeLines(candidates))
	} else if len(candidates) > 1 {
		return chosen, fmt.Errorf("several copies of this installation have made backups at the same time, as after a drill or a move. "+
			"Repeat the command with the line that your users have worked on:%s", describeLines(candidates))
	}
	return chosen, nil
}

func describeLines(spans []lineage.Span) string {
	var text strings.Builder
	for _, s := range spans {
		origin := "the first installation"
		if s.Rewound {
			origin = fmt.Sprintf("began at %s, and lacks the changes of %q after %s", formatTime(s.Began), lineage.FormatID(s.Parent), formatTime(s.From))
		} else if s.ID != "" {
			origin = fmt.Sprintf("restored at %s from %q as of %s", formatTime(s.Began), lineage.FormatID(s.Parent), formatTime(s.From))
		}
		fmt.Fprintf(&text, "\n  --line %-10s  last backup at %s; %s", lineage.FormatID(s.ID), formatTime(s.Times[0]), origin)
	}
	return text.String()
}

// includes reports whether a backup belongs to the chosen line, or to what that has inherited.
func (l *lineSelection) includes(origin lineage.Line, made time.Time) bool {
	findOwn := func(id string) int {
		return slices.IndexFunc(l.spans, func(s lineage.Span) bool { return s.ID == id && s.Installation == l.chosen.Installation })
	}
	// findTakeover needs the backups of other installations.
	isForeign := findOwn(origin.ID) < 0 && slices.ContainsFunc(l.spans, func(s lineage.Span) bool { return s.ID == origin.ID })
	if len(l.spans) == 0 || isForeign || origin.Standalone != l.chosen.Standalone {
		return true
	}
	line := l.chosen
	for range l.spans { // bounds a cycle of forged parents
		if line.ID == origin.ID {
			return true
		}
		// A slow clock may have dated the line's own backups before those that it continues.
		if line.ID == "" || !line.Inherits(made) || made.After(line.Times[len(line.Times)-1]) {
			return false
		}
		i := findOwn(line.Parent)
		if i < 0 { // the parent's backups have expired, but not those of a service that is turned off
			return findOwn(origin.ID) < 0
		}
		line = l.spans[i]
	}
	return false
}

// restrictCatalog drops the backups that are too late or of other lines. One whose header is damaged stays,
// so that the restore names it instead of passing over it.
func (r *restorer) restrictCatalog(ctx context.Context, c *catalog) error {
	all, index := c.names, lineage.NewIndex(c.place)
	if err := c.dropLater(r.cfg.At, r.out); err != nil {
		return err
	}
	if r.lines == nil {
		lines, present := &lineSelection{}, time.Now().Add(clockSkew)
		if i := slices.IndexFunc(all, func(n backup.Name) bool { return !n.Made.After(present) }); i >= 0 {
			lines.newest = all[i].Made
		}
		horizon := pickLater(present, r.cfg.At)
		lines.spans = index.ListSpans(ctx, slices.DeleteFunc(slices.Clone(all), func(n backup.Name) bool { return n.Made.After(horizon) }))
		var err error
		if lines.chosen, err = selectLine(lines.spans, r.cfg.Line, c.names[0].Made); err != nil {
			return fmt.Errorf("%s/ in %s: %w", c.dir, r.cfg.From, err)
		}
		r.lines = lines
	}
	var kept []backup.Name
	var earlier int
	for _, name := range c.names {
		if origin, known := index.FindOrigin(ctx, name); known && !r.lines.includes(origin.Line, name.Made) {
			continue
		}
		if kept = append(kept, name); name.On.IsZero() && name.Made.Before(r.window.core) {
			earlier++
		}
		if earlier > comparedFullBackups {
			break // no step of a restore looks further back
		}
	}
	if c.names = kept; len(kept) == 0 {
		return fmt.Errorf("%w of the line %q under %s/ in %s", errNoBackup, lineage.FormatID(r.lines.chosen.ID), c.dir, r.cfg.From)
	}
	return ctx.Err()
}
