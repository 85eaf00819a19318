package thumbnail

import (
	"bytes"
	"encoding/binary"
	"image"
	"io"
)

// readOrientation returns the Exif orientation of a JPEG file, with which phones store upright photos
// sideways. It is 0 if there is none.
func readOrientation(file io.ReaderAt) uint16 {
	const orientationTag, entryBytes = 0x0112, 12
	head := make([]byte, 64<<10)
	n, _ := file.ReadAt(head, 0) // the file may be shorter
	_, tiff, _ := bytes.Cut(head[:n], []byte("Exif\x00\x00"))
	if len(tiff) < 8 {
		return 0
	}
	var order binary.ByteOrder = binary.BigEndian
	if tiff[0] == 'I' {
		order = binary.LittleEndian
	}
	directory := tiff[min(order.Uint32(tiff[4:]), uint32(len(tiff)-2)):]
	for count, entries := order.Uint16(directory), directory[2:]; count > 0 && len(entries) >= entryBytes; count, entries = count-1, entries[entryBytes:] {
		if order.Uint16(entries) == orientationTag {
			return order.Uint16(entries[8:])
		}
	}
	return 0
}

func applyOrientation(source *image.RGBA, orientation uint16) *image.RGBA {
	if orientation < 2 || orientation > 8 {
		return source
	}
	size, transposed := source.Rect.Size(), orientation > 4
	if transposed {
		size.X, size.Y = size.Y, size.X
	}
	out, flips := image.NewRGBA(image.Rectangle{Max: size}), (orientation-1)%4
	for y := range size.Y {
		for x := range size.X {
			from := image.Pt(x, y)
			if flips == 1 || flips == 2 {
				from.X = size.X - 1 - x
			}
			if flips >= 2 {
				from.Y = size.Y - 1 - y
			}
			if transposed {
				from.X, from.Y = from.Y, from.X
			}
			out.SetRGBA(x, y, source.RGBAAt(from.X, from.Y))
		}
	}
	return out
}
