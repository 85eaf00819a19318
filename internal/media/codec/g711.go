package codec

import "math/bits"

// pcmuBias moves the segment boundaries of µ-law to powers of two.
const pcmuBias = 0x84

var pcmuSamples, pcmaSamples = tabulate(DecodePCMU), tabulate(DecodePCMA)

// DecodePCMU returns the value of a µ-law sample (ITU-T G.711, table 2).
func DecodePCMU(b byte) int16 {
	b = ^b
	magnitude := (int16(b&0x0f)<<3+pcmuBias)<<(b>>4&7) - pcmuBias
	if b&0x80 != 0 {
		return -magnitude
	}
	return magnitude
}

// DecodePCMA returns the value of an A-law sample (ITU-T G.711, table 1).
func DecodePCMA(b byte) int16 {
	b ^= 0x55
	magnitude := int16(b&0x0f)<<4 + 8
	if segment := b >> 4 & 7; segment > 0 {
		magnitude = (magnitude + 0x100) << (segment - 1)
	}
	if b&0x80 == 0 {
		return -magnitude
	}
	return magnitude
}

func appendPCMU(dst []byte, pcm []int16) []byte {
	for _, sample := range pcm {
		magnitude, mask := int32(sample), byte(0xff)
		if magnitude < 0 {
			magnitude, mask = -magnitude, 0x7f
		}
		magnitude = min(magnitude+pcmuBias, 0x7fff)
		segment := bits.Len32(uint32(magnitude)) - 8
		dst = append(dst, (byte(segment<<4)|byte(magnitude>>(segment+3))&0x0f)^mask)
	}
	return dst
}

func appendPCMA(dst []byte, pcm []int16) []byte {
	for _, sample := range pcm {
		mask := byte(0xd5)
		if sample < 0 {
			sample, mask = ^sample, 0x55
		}
		segment := max(bits.Len16(uint16(sample))-8, 0)
		dst = append(dst, (byte(segment<<4)|byte(sample>>(max(segment, 1)+3))&0x0f)^mask)
	}
	return dst
}

func expandG711(samples *[256]int16, pcm []int16, payload []byte) {
	for i, b := range payload {
		pcm[i] = samples[b]
	}
}

func tabulate(decode func(byte) int16) (samples [256]int16) {
	for i := range samples {
		samples[i] = decode(byte(i))
	}
	return samples
}
