package compose

import "slices"

// Layout says how cameras are arranged while no screen is shared. Shared screens always take the
// main area, with cameras in a column beside them.
type Layout string

// Layouts.
const (
	Grid    Layout = "grid"    // equal tiles
	Speaker Layout = "speaker" // the active speaker in the main area
)

const (
	maxGridTiles   = 25
	maxColumnTiles = 5
	maxScreens     = 4
	columnWidth    = 256
	tileMargin     = 2
)

// tile is a participant or a shared screen.
type tile struct {
	participant, name string
	screen            bool
	// video returns the current frame, or nil. It is called only for visible tiles, and is nil
	// without a camera.
	video func() *frame
}

type placedTile struct {
	tile
	rect
}

// arrange places the tiles that fit. The speaker is always among them.
func arrange(layout Layout, tiles []tile, speaker string) []placedTile {
	var main, cameras []tile
	for _, t := range tiles {
		if !t.screen {
			cameras = append(cameras, t)
		} else if len(main) < maxScreens {
			main = append(main, t)
		}
	}
	if len(main) == 0 && layout == Speaker && len(cameras) > 0 {
		i := max(0, indexOf(cameras, speaker))
		main = []tile{cameras[i]}
		cameras = slices.Delete(cameras, i, i+1)
	}
	whole := rect{size: outputSize}
	switch {
	case len(main) == 0:
		return placeGrid(selectTiles(cameras, maxGridTiles, speaker), whole)
	case len(cameras) == 0:
		return placeGrid(main, whole)
	}
	left := rect{size: size{whole.width - columnWidth, whole.height}}
	column := rect{left.width, 0, size{columnWidth, whole.height}}
	return append(placeGrid(main, left), placeGrid(selectTiles(cameras, maxColumnTiles, speaker), column)...)
}

func indexOf(tiles []tile, participant string) int {
	return slices.IndexFunc(tiles, func(t tile) bool { return t.participant == participant })
}

// selectTiles returns at most limit tiles, preferring the speaker and those with video.
func selectTiles(tiles []tile, limit int, speaker string) []tile {
	for _, keepVideo := range []bool{true, false} {
		for i := len(tiles) - 1; i >= 0 && len(tiles) > limit; i-- {
			if tiles[i].participant != speaker && (!keepVideo || tiles[i].video == nil) {
				tiles = slices.Delete(tiles, i, i+1)
			}
		}
	}
	return tiles
}

// placeGrid centers the largest possible 16:9 cells in an area. A single screen gets all of it.
func placeGrid(tiles []tile, area rect) []placedTile {
	if len(tiles) == 1 && (tiles[0].screen || area.size == outputSize) {
		return []placedTile{{tiles[0], area}}
	}
	var cell size
	var columns, rows int
	for c := 1; c <= len(tiles); c++ {
		r := (len(tiles) + c - 1) / c
		if s := outputSize.fit(size{area.width / c, area.height / r}); s.width >= cell.width {
			cell, columns, rows = s, c, r
		}
	}
	placed := make([]placedTile, len(tiles))
	for i, t := range tiles {
		row := i / columns
		block := area.center(size{min(columns, len(tiles)-row*columns) * cell.width, rows * cell.height})
		placed[i] = placedTile{t, rect{
			block.x + i%columns*cell.width + tileMargin, block.y + row*cell.height + tileMargin,
			size{cell.width - 2*tileMargin, cell.height - 2*tileMargin},
		}}
	}
	return placed
}
