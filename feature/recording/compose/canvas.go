package compose

import "slices"

// Luma values, in the limited range of BT.601.
const (
	black = 16
	gray  = 44
	white = 235
)

// canvas draws the output's frames. It redraws only the tiles that have changed.
type canvas struct {
	frame *frame
	label func(name string) plane // zero: none
	drawn []drawnTile
}

type drawnTile struct {
	rect
	name       string
	labelWidth int
	serial     uint64 // 0: no video
}

func newCanvas(label func(string) plane) *canvas {
	c := &canvas{frame: newFrame(outputSize), label: label}
	c.frame.fill(rect{size: outputSize}, black)
	return c
}

func (c *canvas) draw(tiles []placedTile) {
	if !slices.EqualFunc(c.drawn, tiles, func(d drawnTile, t placedTile) bool { return d.rect == t.rect }) {
		c.frame.fill(rect{size: outputSize}, black)
		c.drawn = make([]drawnTile, len(tiles))
	}
	for i, t := range tiles {
		label := c.label(t.name)
		state := drawnTile{rect: t.rect, name: t.name, labelWidth: label.width}
		var video *frame
		if t.video != nil {
			video = t.video()
		}
		if video != nil {
			state.serial = video.serial
		}
		if state != c.drawn[i] {
			c.drawTile(t.rect, video, label)
			c.drawn[i] = state
		}
	}
}

// drawTile shows the whole video frame with the name in a corner, or else the name in the center.
func (c *canvas) drawTile(r rect, video *frame, label plane) {
	c.frame.fill(r, gray)
	at := r.center(size{min(label.width, r.width), label.height})
	if video != nil {
		c.frame.draw(r.center(video.fit(r.size)), video)
		at.x, at.y = r.x, r.y+r.height-label.height
	}
	if label.width > 0 {
		c.frame.drawLabel(at, label, gray)
	}
}
