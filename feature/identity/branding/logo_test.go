package branding

import (
	"bytes"
	"image"
	"image/jpeg"
	"image/png"
	"testing"

	"github.com/sotto-edge/sotto/test/lab/must"
)

func TestLogoKeepsOnlyPixels(t *testing.T) {
	var small, wide, photo bytes.Buffer
	pixels := image.NewNRGBA(image.Rect(0, 0, 64, 32))
	must.Succeed(t, png.Encode(&small, pixels), jpeg.Encode(&photo, pixels, nil), png.Encode(&wide, image.NewGray(image.Rect(0, 0, maxWidth+1, 1))))
	for _, data := range []string{small.String(), photo.String()} {
		stored := must.Get(reencodeLogo([]byte(data + "<script>")))(t)
		if must.Get(png.Decode(bytes.NewReader(stored)))(t).Bounds() != pixels.Rect || bytes.Contains(stored, []byte("script")) {
			t.Errorf("stored %q", stored)
		}
	}
	for _, data := range []string{"", `<svg onload="alert(1)"/>`, wide.String(), small.String()[:50]} {
		if _, err := reencodeLogo([]byte(data)); err == nil {
			t.Errorf("accepted %q", data)
		}
	}
}
