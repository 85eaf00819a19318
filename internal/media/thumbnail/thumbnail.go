// Package thumbnail makes the preview that a sender attaches to an image. Call [Render].
package thumbnail

import (
	"bytes"
	"image"
	"image/color"
	_ "image/gif" // formats of which previews are made
	"image/jpeg"
	_ "image/png"
	"io"
)

const (
	previewPixels  = 640 // of the longer side
	previewQuality = 80
	maxImageBytes  = 50 << 20
	// maxSamples is the number of source pixels, on each axis, that are averaged for one of the preview.
	maxSamples = 4
)

// Image is a preview.
type Image struct {
	JPEG          []byte
	Width, Height int
}

// Render returns the zero Image for content that is not a supported image, or has over maxPixels: it is
// decoded in memory. It does so too if the preview would exceed maxBytes.
func Render(content *io.SectionReader, maxPixels int64, maxBytes int) Image {
	if content.Size() > maxImageBytes {
		return Image{}
	}
	header, _, err := image.DecodeConfig(io.NewSectionReader(content, 0, content.Size()))
	if pixels := int64(header.Width) * int64(header.Height); err != nil || pixels == 0 || pixels > maxPixels {
		return Image{}
	}
	source, _, err := image.Decode(content)
	if err != nil || source.Bounds().Empty() {
		return Image{}
	}
	scaled := applyOrientation(scaleDown(source), readOrientation(content))
	var encoded bytes.Buffer
	if jpeg.Encode(&encoded, scaled, &jpeg.Options{Quality: previewQuality}) != nil || encoded.Len() > maxBytes {
		return Image{}
	}
	return Image{encoded.Bytes(), scaled.Rect.Dx(), scaled.Rect.Dy()}
}

// scaleDown fits an image into the size of a preview, on a white background.
func scaleDown(source image.Image) *image.RGBA {
	bounds := source.Bounds()
	scale := max(1, float64(max(bounds.Dx(), bounds.Dy()))/previewPixels)
	width, height := max(1, int(float64(bounds.Dx())/scale+0.5)), max(1, int(float64(bounds.Dy())/scale+0.5))
	out := image.NewRGBA(image.Rect(0, 0, width, height))
	samples := min(int(scale+0.5), maxSamples)
	locate := func(pixel, sample, from, to int) int {
		return int(int64(pixel*samples+sample) * int64(from) / int64(to*samples))
	}
	for y := range height {
		for x := range width {
			var red, green, blue uint32
			for i := range samples * samples {
				r, g, b, alpha := source.At(bounds.Min.X+locate(x, i%samples, bounds.Dx(), width), bounds.Min.Y+locate(y, i/samples, bounds.Dy(), height)).RGBA()
				white := 0xffff - alpha
				red, green, blue = red+r+white, green+g+white, blue+b+white
			}
			divisor := uint32(samples*samples) << 8
			out.SetRGBA(x, y, color.RGBA{uint8(red / divisor), uint8(green / divisor), uint8(blue / divisor), 0xff})
		}
	}
	return out
}
