package compose

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"unicode"
)

const (
	labelPadding  = 8
	maxLabelRunes = 64
)

var labelSize = size{640, 28}

// renderLabel returns a name as a luma plane that is as wide as the text. ffmpeg reads the text
// from a file and expands nothing in it.
func (f *FFmpeg) renderLabel(ctx context.Context, name string) (plane, error) {
	dir, err := os.MkdirTemp("", "sotto-label-")
	if err != nil {
		return plane{}, err
	}
	defer os.RemoveAll(dir)
	runes := slices.DeleteFunc([]rune(name), unicode.IsControl)
	if err := os.WriteFile(filepath.Join(dir, "name"), []byte(string(runes[:min(len(runes), maxLabelRunes)])+" "), 0o600); err != nil {
		return plane{}, err
	}
	font := "sans" // a fontconfig pattern
	if i := slices.IndexFunc(runes, func(r rune) bool { return unicode.IsLetter(r) && !unicode.Is(unicode.Latin, r) }); i >= 0 {
		font += fmt.Sprintf(`\:charset=%x`, runes[i])
	}
	cmd := f.command(ctx, "-f", "lavfi", "-i", fmt.Sprintf("color=black:size=%dx%d", labelSize.width, labelSize.height),
		"-vf", fmt.Sprintf("drawtext=textfile=name:expansion=none:fontfile='%s':fontsize=18:fontcolor=white:x=%d:y=20-ascent", font, labelPadding),
		"-frames:v", "1", "-pix_fmt", "gray", "-f", "rawvideo", "pipe:1")
	var out strings.Builder
	cmd.Dir, cmd.Stdout = dir, &out
	if err = cmd.Start(); err == nil {
		err = wait(cmd)
	}
	if err != nil {
		return plane{}, err
	}
	if out.Len() != labelSize.width*labelSize.height {
		return plane{}, fmt.Errorf("ffmpeg: a label has %d bytes", out.Len())
	}
	label := plane{size{0, labelSize.height}, labelSize.width, []byte(out.String())}
	for i, luma := range label.pixels {
		if luma > 64 {
			label.width = max(label.width, min(i%label.stride+labelPadding, label.stride)&^1)
		}
	}
	return label, nil
}

// drawLabel copies a label into a rectangle, cutting off what does not fit.
func (f *frame) drawLabel(r rect, label plane, background byte) {
	f.fill(r, background)
	to := f.planes(r)[0]
	for y := range to.height {
		for x, luma := range label.row(y)[:to.width] {
			to.row(y)[x] = background + byte(int(luma)*int(white-background)/255)
		}
	}
}
