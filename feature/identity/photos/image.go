package photos

import (
	"bytes"
	"errors"
	"fmt"
	"image/jpeg"
)

const (
	maxPixels = 192 // on a side
	quality   = 85
)

// reencodeImage returns a JPEG image that keeps only the pixels of the given one.
func reencodeImage(data []byte) ([]byte, error) {
	size, err := jpeg.DecodeConfig(bytes.NewReader(data))
	if err != nil {
		return nil, errors.New("image: want a JPEG image")
	}
	if min(size.Width, size.Height) < 1 || max(size.Width, size.Height) > maxPixels {
		return nil, fmt.Errorf("image: want 1 to %d pixels on a side", maxPixels)
	}
	pixels, err := jpeg.Decode(bytes.NewReader(data))
	if err != nil {
		return nil, errors.New("image: the JPEG data is damaged")
	}
	var out bytes.Buffer
	err = jpeg.Encode(&out, pixels, &jpeg.Options{Quality: quality})
	return out.Bytes(), err
}
