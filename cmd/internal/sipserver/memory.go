package sipserver

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/sotto-edge/sotto/internal/system/run"
)

// Setting up a call allocates several times what it keeps, and carrying it allocates little. So the
// garbage collector gets more headroom during a burst of calls. Go's default would scatter what the
// calls keep over pages that can never be released.
const (
	burstGCPercent, steadyGCPercent = 60, 20
	gcSampleInterval                = 500 * time.Millisecond
	// A burst allocates a tenth of the live heap per sample. It is over after calmSamples without that.
	burstDivisor, calmSamples = 10, 8
	// A collection at most halves a stack, so it takes shrinkCycles to undo the growth of a set-up.
	shrinkCycles = 3
)

// paceCollector adapts GOGC until the context ends, unless the environment sets it.
func paceCollector(ctx context.Context) error {
	if os.Getenv("GOGC") != "" {
		<-ctx.Done()
		return nil
	}
	debug.SetGCPercent(burstGCPercent)
	samples := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"}}
	for previous, calm := uint64(0), 0; run.Sleep(ctx, gcSampleInterval); previous = samples[0].Value.Uint64() {
		metrics.Read(samples)
		if samples[0].Value.Uint64()-previous > samples[1].Value.Uint64()/burstDivisor {
			if calm >= calmSamples {
				debug.SetGCPercent(burstGCPercent)
			}
			calm = 0
		} else if calm++; calm == calmSamples {
			debug.SetGCPercent(steadyGCPercent)
		} else if calm > calmSamples && calm <= calmSamples+shrinkCycles {
			debug.FreeOSMemory()
		}
	}
	return nil
}
