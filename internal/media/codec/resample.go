package codec

import "math"

const (
	// sincLobes is the half-width of the low-pass filter, in samples at the lower rate.
	sincLobes = 24
	// passband is the filter's cutoff as a fraction of the lower rate's Nyquist frequency.
	passband = 0.93
)

// evaluateFilter returns the impulse response of a Blackman-windowed low-pass filter at x, in
// samples at the lower rate.
func evaluateFilter(x float64) float64 {
	if x == 0 {
		return passband
	}
	if math.Abs(x) >= sincLobes {
		return 0
	}
	c := math.Cos(math.Pi * x / sincLobes)
	return math.Sin(math.Pi*passband*x) / (math.Pi * x) * (0.34 + 0.5*c + 0.16*c*c)
}

// RateConverter converts a stream between Narrowband and Wideband, with a delay of 3 ms.
type RateConverter struct {
	upsample bool
	taps     [4*sincLobes + 1]float32
	wide     []float32 // the filter's history, then the current input, at 16 kHz
	out      []int16
}

// NewRateConverter returns a converter from one of the two rates to the other.
func NewRateConverter(fromHz int) *RateConverter {
	c := &RateConverter{upsample: fromHz == Narrowband}
	for k := range c.taps {
		c.taps[k] = float32(evaluateFilter(float64(k)/2-sincLobes) / 2)
	}
	c.wide = make([]float32, len(c.taps)-1)
	return c
}

// Convert returns the converted audio, which is valid until the next call.
func (c *RateConverter) Convert(pcm []int16) []int16 {
	step := 2
	if c.upsample {
		step = 1
	}
	for _, sample := range pcm {
		if c.upsample {
			c.wide = append(c.wide, 2*float32(sample), 0)
		} else {
			c.wide = append(c.wide, float32(sample))
		}
	}
	n := len(c.wide) - (len(c.taps) - 1)
	c.out = c.out[:0]
	for i := 0; i < n; i += step {
		// The filter is symmetric, and independent sums keep the processor's pipeline full.
		const last = len(c.taps) - 1
		window := (*[last + 1]float32)(c.wide[i:])
		even, odd := c.taps[last/2]*window[last/2], float32(0)
		for k := 0; k < last/2; k += 2 {
			even += c.taps[k] * (window[k] + window[last-k])
			odd += c.taps[k+1] * (window[k+1] + window[last-k-1])
		}
		c.out = append(c.out, saturate(int32(even+odd)))
	}
	c.wide = c.wide[:copy(c.wide, c.wide[n:])]
	return c.out
}
