package prompt

import (
	"math"
	"sync"
)

// Audio is mono PCM.
type Audio struct {
	Rate    int // Hz
	Samples []int16
}

const (
	kernelZeros = 16   // zero crossings on each side of the filter kernel
	kernelSteps = 512  // table entries between two zero crossings
	passband    = 0.92 // cutoff, as a fraction of the lower Nyquist frequency
)

// kernel is one half of a sinc function under a Blackman window.
var kernel = sync.OnceValue(func() []float64 {
	table := make([]float64, kernelZeros*kernelSteps+1)
	table[0] = 1
	for i := 1; i < len(table); i++ {
		x := math.Pi * float64(i) / kernelSteps
		table[i] = math.Sin(x) / x * (0.42 + 0.5*math.Cos(x/kernelZeros) + 0.08*math.Cos(2*x/kernelZeros))
	}
	return table
})

// Resample returns the audio at another sample rate.
func (a Audio) Resample(rate int) Audio {
	if rate == a.Rate {
		return a
	}
	table := kernel()
	step := float64(a.Rate) / float64(rate)
	cutoff := passband * min(1, 1/step)
	reach := kernelZeros / cutoff
	out := make([]int16, int(float64(len(a.Samples))/step))
	for i := range out {
		center := float64(i) * step
		first, last := max(0, int(math.Ceil(center-reach))), min(len(a.Samples)-1, int(center+reach))
		sum := 0.0
		for j := first; j <= last; j++ {
			sum += float64(a.Samples[j]) * table[int(math.Abs(float64(j)-center)*cutoff*kernelSteps+0.5)]
		}
		out[i] = saturate(sum * cutoff)
	}
	return Audio{Rate: rate, Samples: out}
}
