package contentlink

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/internal/net/strictapi"
)

// CountUnknownInput returns the refusals of the API gateway in a content process, which serves no metrics itself.
const CountUnknownInput Procedure[struct{}, strictapi.Stats] = "unknown-input"

const countTimeout = 2 * time.Second

// SumUnknownInput adds up the counters of the content processes that are connected to this node and answer.
func (h *Hub) SumUnknownInput() (strictapi.Stats, error) {
	ctx, cancel := context.WithTimeout(context.Background(), countTimeout)
	defer cancel()
	sum := strictapi.ReadStats()
	for part := range sum.Refused {
		sum.Refused[part] = 0
	}
	for _, p := range h.newRoute(false).processes {
		counts, _ := CountUnknownInput.Call(ctx, p, struct{}{}) // a process of 1.3.0 lacks the procedure
		for part := range sum.Refused {
			sum.Refused[part] += counts.Refused[part]
		}
	}
	return sum, nil
}
