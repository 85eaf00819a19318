package compose

import "sync/atomic"

type size struct{ width, height int }

// fit returns the largest even size with the aspect ratio of s that fits into box.
func (s size) fit(box size) size {
	if s.width*box.height > box.width*s.height {
		box.height = box.width * s.height / s.width
	} else {
		box.width = box.height * s.width / s.height
	}
	return size{max(2, box.width&^1), max(2, box.height&^1)}
}

// rect has even coordinates, because chroma is subsampled.
type rect struct {
	x, y int
	size
}

func (r rect) center(s size) rect {
	return rect{r.x + (r.width-s.width)/2&^1, r.y + (r.height-s.height)/2&^1, s}
}

// frame is a video frame in planar YUV 4:2:0.
type frame struct {
	size
	pixels []byte
	serial uint64 // changes with the content
}

var serials atomic.Uint64

func newFrame(s size) *frame { return &frame{size: s, pixels: make([]byte, s.width*s.height*3/2)} }

// plane is a rectangle of one component.
type plane struct {
	size
	stride int
	pixels []byte
}

func (p plane) row(y int) []byte { return p.pixels[y*p.stride:][:p.width] }

// planes returns the Y, U and V components of a rectangle.
func (f *frame) planes(r rect) [3]plane {
	luma, half := f.width*f.height, size{r.width / 2, r.height / 2}
	chroma := r.y/2*f.width/2 + r.x/2
	return [3]plane{
		{r.size, f.width, f.pixels[r.y*f.width+r.x:]},
		{half, f.width / 2, f.pixels[luma+chroma:]},
		{half, f.width / 2, f.pixels[luma*5/4+chroma:]},
	}
}

// fill paints a rectangle gray.
func (f *frame) fill(r rect, luma byte) {
	for i, p := range f.planes(r) {
		value, first := [3]byte{luma, 128, 128}[i], p.row(0)
		for x := range first {
			first[x] = value
		}
		for y := 1; y < p.height; y++ {
			copy(p.row(y), first)
		}
	}
}

// draw scales src to a rectangle.
func (f *frame) draw(r rect, src *frame) {
	from := src.planes(rect{size: src.size})
	for i, to := range f.planes(r) {
		scalePlane(to, from[i])
	}
}

// scalePlane interpolates bilinearly. It first halves a source that is much larger, to limit aliasing.
func scalePlane(dst, src plane) {
	for src.width >= 2*dst.width && src.height >= 2*dst.height {
		src = halvePlane(src)
	}
	if src.size == dst.size {
		for y := range dst.height {
			copy(dst.row(y), src.row(y))
		}
		return
	}
	columns := make([]tap, dst.width)
	for x := range columns {
		columns[x] = locateTap(x, dst.width, src.width)
	}
	for y := range dst.height {
		t := locateTap(y, dst.height, src.height)
		above, below, out := src.row(t.first), src.row(t.second), dst.row(y)
		for x, c := range columns {
			a := int(above[c.first])*(256-c.weight) + int(above[c.second])*c.weight
			b := int(below[c.first])*(256-c.weight) + int(below[c.second])*c.weight
			out[x] = byte((a*(256-t.weight) + b*t.weight + 1<<15) >> 16)
		}
	}
}

// tap names two source pixels, and the weight of the second in 256ths.
type tap struct{ first, second, weight int }

func locateTap(i, dstLength, srcLength int) tap {
	at := max(0, (2*i+1)*srcLength*128/dstLength-128)
	return tap{at >> 8, min(at>>8+1, srcLength-1), at & 255}
}

func halvePlane(src plane) plane {
	s := size{src.width / 2, src.height / 2}
	dst := plane{s, s.width, make([]byte, s.width*s.height)}
	for y := range s.height {
		above, below, out := src.row(2*y), src.row(2*y+1), dst.row(y)
		for x := range out {
			out[x] = byte((int(above[2*x]) + int(above[2*x+1]) + int(below[2*x]) + int(below[2*x+1]) + 2) >> 2)
		}
	}
	return dst
}
