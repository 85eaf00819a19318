package codec

// Constants of ITU-T G.722 at 64 kbit/s, scaled for 16-bit arithmetic as in its section 6.
var (
	// g722Filter holds the even coefficients of the quadrature mirror filter. The odd ones are the
	// same in reverse order.
	g722Filter = [12]int32{3, -11, 12, 32, -210, 951, 3876, -805, 362, -156, 53, -11}

	// g722LowThresholds are the decision levels of the lower band's quantizer.
	g722LowThresholds = [29]int32{
		35, 72, 110, 150, 190, 233, 276, 323, 370, 422, 473, 530, 587, 650, 714,
		786, 858, 940, 1023, 1121, 1219, 1339, 1458, 1612, 1765, 1980, 2195, 2557, 2919,
	}
	// g722LowLevels are the output levels of the lower band by 6-bit code.
	g722LowLevels = [64]int32{
		-136, -136, -136, -136, -24808, -21904, -19008, -16704, -14984, -13512, -12280, -11192, -10232, -9360, -8576, -7856,
		-7192, -6576, -6000, -5456, -4944, -4464, -4008, -3576, -3168, -2776, -2400, -2032, -1688, -1360, -1040, -728,
		24808, 21904, 19008, 16704, 14984, 13512, 12280, 11192, 10232, 9360, 8576, 7856, 7192, 6576, 6000, 5456,
		4944, 4464, 4008, 3576, 3168, 2776, 2400, 2032, 1688, 1360, 1040, 728, 432, 136, -432, -136,
	}
	// The lower band's predictor and scale factor follow only the four upper bits of a code.
	g722CoarseLevels = [16]int32{0, -20456, -12896, -8968, -6288, -4240, -2584, -1200, 20456, 12896, 8968, 6288, 4240, 2584, 1200, 0}
	g722LowSteps     = [16]int32{-60, 3042, 1198, 538, 334, 172, 58, -30, 3042, 1198, 538, 334, 172, 58, -30, -60}

	g722HighLevels = [4]int32{-7408, -1616, 7408, 1616}
	g722HighSteps  = [4]int32{798, -214, 798, -214}

	// g722Antilog is 2048 × 2^(i/32).
	g722Antilog = [32]int32{
		2048, 2093, 2139, 2186, 2233, 2282, 2332, 2383, 2435, 2489, 2543, 2599, 2656, 2714, 2774, 2834,
		2896, 2960, 3025, 3091, 3158, 3228, 3298, 3371, 3444, 3520, 3597, 3676, 3756, 3838, 3922, 4008,
	}
)

// g722 is the state of one direction of the sub-band ADPCM codec. Each byte holds two bits of the
// higher band and six of the lower, and stands for two samples at 16 kHz.
type g722 struct {
	low, high g722Band
	// even and odd are the filter's delay lines. Each value is stored twice, 12 apart, so that the
	// last 12 are contiguous.
	even, odd [24]int32
	position  int
}

func newG722() *g722 { return &g722{low: g722Band{scale: 32}, high: g722Band{scale: 8}} }

func (g *g722) encode(dst []byte, pcm []int16) []byte {
	for ; len(pcm) >= 2; pcm = pcm[2:] {
		even, odd := g.filter(int32(pcm[0]), int32(pcm[1]))
		low := quantizeG722Low(clamp16((odd+even)>>14-g.low.estimate), g.low.scale)
		high := quantizeG722High(clamp16((odd-even)>>14-g.high.estimate), g.high.scale)
		g.adapt(low, high)
		dst = append(dst, high<<6|low)
	}
	return dst
}

func (g *g722) decode(pcm []int16, payload []byte) {
	for i, b := range payload {
		low := max(-16384, min(16383, g.low.estimate+g.low.scale*g722LowLevels[b&0x3f]>>15))
		high := max(-16384, min(16383, g.high.estimate+g.high.scale*g722HighLevels[b>>6]>>15))
		g.adapt(b&0x3f, b>>6)
		even, odd := g.filter(low+high, low-high)
		pcm[2*i], pcm[2*i+1] = saturate(odd>>11), saturate(even>>11)
	}
}

// filter shifts two values into the delay lines and returns the output of each line.
func (g *g722) filter(first, second int32) (even, odd int32) {
	p := g.position
	g.even[p], g.even[p+12], g.odd[p], g.odd[p+12] = first, first, second, second
	g.position = (p + 1) % 12
	evens, odds := (*[12]int32)(g.even[p+1:]), (*[12]int32)(g.odd[p+1:])
	for i := range 12 {
		even += evens[i] * g722Filter[i]
		odd += odds[i] * g722Filter[11-i]
	}
	return even, odd
}

func (g *g722) adapt(low, high byte) {
	g.low.updatePredictor(g.low.scale * g722CoarseLevels[low>>2] >> 15)
	g.low.updateScale(g722LowSteps[low>>2], 18432, 8)
	g.high.updatePredictor(g.high.scale * g722HighLevels[high] >> 15)
	g.high.updateScale(g722HighSteps[high], 22528, 10)
}

func quantizeG722Low(difference, scale int32) byte {
	magnitude := difference ^ difference>>31
	var interval byte
	for int(interval) < len(g722LowThresholds) && magnitude >= g722LowThresholds[interval]*scale>>12 {
		interval++
	}
	switch {
	case difference >= 0:
		return 61 - interval
	case interval < 2:
		return 63 - interval
	}
	return 33 - interval
}

func quantizeG722High(difference, scale int32) (code byte) {
	if difference >= 0 {
		code = 2
	}
	if difference^difference>>31 < 564*scale>>12 {
		code++
	}
	return code
}

// g722Band is the adaptive quantizer and predictor of one sub-band.
type g722Band struct {
	logScale, scale int32
	// estimate predicts the next sample; zeroEstimate is the share of the zero section.
	estimate, zeroEstimate int32

	poles         [2]int32
	zeros         [6]int32
	differences   [6]int32 // quantized, newest first
	partials      [2]int32 // partially reconstructed signal, newest first
	reconstructed int32
}

func (b *g722Band) updateScale(step, limit, exponent int32) {
	b.logScale = max(0, min(limit, b.logScale*127>>7+step))
	b.scale = g722Antilog[b.logScale>>6&31] << (b.logScale >> 11) >> exponent << 2
}

func (b *g722Band) updatePredictor(difference int32) {
	partial := clamp16(b.zeroEstimate + difference)
	first, second := correlateSigns(partial, b.partials[0]), correlateSigns(partial, b.partials[1])
	b.partials = [2]int32{partial, b.partials[0]}
	pole2 := min(-first*clamp16(b.poles[0]*4), 32767)>>7 + 128*second + b.poles[1]*127>>7
	pole2 = max(-12288, min(12288, pole2))
	pole1 := max(pole2-15360, min(15360-pole2, 192*first+b.poles[0]*255>>8))
	b.poles = [2]int32{pole1, pole2}

	var gain, sum int32
	if difference != 0 {
		gain = 128
	}
	shifted := difference
	for i := range b.zeros {
		b.zeros[i] = b.zeros[i]*255>>8 + gain*correlateSigns(difference, b.differences[i])
		b.differences[i], shifted = shifted, b.differences[i]
		sum += b.zeros[i] * b.differences[i] >> 14
	}
	b.zeroEstimate = clamp16(sum)

	reconstructed := clamp16(b.estimate + difference)
	poleEstimate := clamp16(pole1*clamp16(2*reconstructed)>>15 + pole2*clamp16(2*b.reconstructed)>>15)
	b.reconstructed = reconstructed
	b.estimate = clamp16(poleEstimate + b.zeroEstimate)
}

// correlateSigns returns 1 if a and b have the same sign bit, and -1 otherwise.
func correlateSigns(a, b int32) int32 { return (a^b)>>31 | 1 }

func clamp16(v int32) int32 { return int32(saturate(v)) }
