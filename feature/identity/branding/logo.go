package branding

import (
	"bytes"
	"errors"
	"fmt"
	"image/jpeg"
	"image/png"
)

const (
	maxWidth, maxHeight = 512, 256
	maxLogoBytes        = 96 << 10 // as stored
)

// reencodeLogo returns a PNG image that keeps only the pixels of a PNG or JPEG image.
func reencodeLogo(data []byte) ([]byte, error) {
	decodeConfig, decode := png.DecodeConfig, png.Decode
	if bytes.HasPrefix(data, []byte("\xff\xd8")) {
		decodeConfig, decode = jpeg.DecodeConfig, jpeg.Decode
	}
	size, err := decodeConfig(bytes.NewReader(data))
	if err != nil {
		return nil, errors.New("logo: want a PNG or JPEG image")
	}
	if min(size.Width, size.Height) < 1 || size.Width > maxWidth || size.Height > maxHeight {
		return nil, fmt.Errorf("logo: want at most %d by %d pixels", maxWidth, maxHeight)
	}
	pixels, err := decode(bytes.NewReader(data))
	if err != nil {
		return nil, errors.New("logo: the image data is damaged")
	}
	var out bytes.Buffer
	if err := png.Encode(&out, pixels); err != nil || out.Len() > maxLogoBytes {
		return nil, fmt.Errorf("logo: the image exceeds %d KiB as PNG; reduce its dimensions", maxLogoBytes>>10)
	}
	return out.Bytes(), nil
}
