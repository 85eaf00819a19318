package thumbnail

import (
	"bytes"
	"image"
	"image/draw"
	"image/jpeg"
	"io"
	"slices"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func formatExif(orientation byte) []byte {
	return append([]byte("\xff\xe1\x00\x22Exif\x00\x00MM\x00*\x00\x00\x00\x08\x00\x01\x01\x12\x00\x03\x00\x00\x00\x01\x00"), orientation, 0, 0, 0, 0, 0, 0)
}

func TestRenderTurnsPhotosUpright(t *testing.T) {
	stored := image.NewGray(image.Rect(0, 0, 64, 32))
	draw.Draw(stored, image.Rect(0, 0, 16, 16), image.White, image.Point{}, draw.Src)
	var plain bytes.Buffer
	must.Succeed(t, jpeg.Encode(&plain, stored, nil))
	for orientation, mark := range map[byte]image.Point{1: {8, 8}, 2: {56, 8}, 3: {56, 24}, 4: {8, 24}, 5: {8, 8}, 6: {24, 8}, 7: {24, 56}, 8: {8, 56}} {
		photo := slices.Insert(slices.Clone(plain.Bytes()), 2, formatExif(orientation)...)
		content := io.NewSectionReader(bytes.NewReader(photo), 0, int64(len(photo)))
		if Render(content, 64*32-1, 1<<20).JPEG != nil {
			t.Error("an image over the limit was decoded")
		}
		got := Render(content, 64*32, 1<<20)
		if white, _, _, _ := must.Get(jpeg.Decode(bytes.NewReader(got.JPEG)))(t).At(mark.X, mark.Y).RGBA(); white < 0xf000 || (got.Height == 64) != (orientation > 4) {
			t.Errorf("orientation %d: %dx%d, with %#x at %v", orientation, got.Width, got.Height, white, mark)
		}
	}
}

func FuzzReadOrientation(f *testing.F) {
	f.Add(formatExif(6))
	f.Fuzz(func(t *testing.T, file []byte) {
		if got := applyOrientation(image.NewRGBA(image.Rect(0, 0, 3, 2)), readOrientation(bytes.NewReader(file))); len(got.Pix) != 4*6 {
			t.Errorf("the image became %v", got.Rect)
		}
	})
}
