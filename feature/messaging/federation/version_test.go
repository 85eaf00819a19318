package federation

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// answerAsOutdated accepts every batch, because it ignores the members that it does not know.
func answerAsOutdated(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }

// answerAsSupported passes a request to the handler of this version.
func (f *fixture) answerAsSupported(w http.ResponseWriter, r *http.Request) {
	r.Header.Set("Authorization", signAs(third))
	f.service.Handler(f.server, f.spaces.Members).ServeHTTP(w, r)
}

func TestOutdatedPeerIsRefusedUntilItIsUpgraded(t *testing.T) {
	each(t, func(f *fixture) {
		const refusal = "the installation of b.example is older than version 1.2.0; upgrade it"
		p := f.service.peers[partner]
		postAsPeer := func() int { return f.callAsPeer(signAs(partner), "", http.MethodPost, "/events", batch{}) }
		must.Succeed(f.T, f.service.addRoutes(f.Context(), p, []membership{{alice, spaceID(1)}}))

		var isUpgraded atomic.Bool
		f.answer = func(w http.ResponseWriter, r *http.Request) {
			if isUpgraded.Load() {
				f.answerAsSupported(w, r)
			} else {
				answerAsOutdated(w, r)
			}
		}
		ctx, cancel := context.WithCancel(f.Context())
		var sending sync.WaitGroup
		sending.Go(func() { f.service.sendBatches(ctx, p) })
		must.WaitFor(f.T, "the refusal", p.down.Load)
		cancel() // so that only the peer's own request can end the refusal
		sending.Wait()

		before := f.service.Stats().Outdated
		if status := postAsPeer(); status != http.StatusServiceUnavailable {
			f.Errorf("the peer's request: status %d", status)
		}
		if w := f.callAsAlice("/spaces/" + spaceID(1) + "/messages"); w.Code != http.StatusServiceUnavailable || !strings.Contains(w.Body.String(), refusal) {
			f.Errorf("a client's request: %d %s", w.Code, w.Body)
		}
		if after := f.service.Stats().Outdated; before == 0 || after != before+2 {
			f.Errorf("%d refusals, and then %d", before, after)
		}

		answer := f.answer
		f.answer = func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusBadGateway) }
		if status := postAsPeer(); status != http.StatusServiceUnavailable {
			f.Errorf("after a probe that a proxy has failed: status %d", status)
		}

		f.answer = answer
		isUpgraded.Store(true)
		if status := postAsPeer(); status != http.StatusNoContent || p.down.Load() {
			f.Errorf("the first request after the upgrade: status %d, down %t", status, p.down.Load())
		}
	})
}

func TestVersionIsProbedOnceForEachLink(t *testing.T) {
	each(t, func(f *fixture) {
		requests, p := 0, f.service.peers[partner]
		f.answer = func(w http.ResponseWriter, r *http.Request) {
			requests++
			f.answerAsSupported(w, r)
		}
		for _, lost := range []bool{true, false, false} {
			must.Succeed(f.T, f.service.sendBatch(f.Context(), p, batch{}, lost))
		}
		if stats := f.service.Stats(); requests != 1+3 || stats.RefusedEvents != 0 || stats.Outdated != 0 {
			f.Errorf("%d requests, %+v", requests, stats)
		}
		f.answer = answerAsOutdated
		if f.service.sendBatch(f.Context(), p, batch{}, true) == nil {
			f.Error("a peer that returns with an earlier version is accepted")
		}
	})
}

func TestFailedProbeRefusesNobodyAndIsRepeated(t *testing.T) {
	each(t, func(f *fixture) {
		p := f.service.peers[partner]
		for _, status := range []int{http.StatusUnauthorized, http.StatusNotFound, http.StatusTooManyRequests, http.StatusBadGateway} {
			f.answer = func(w http.ResponseWriter, _ *http.Request) {
				w.WriteHeader(status)
				_ = json.NewEncoder(w).Encode(wire.Problem{Detail: "the cause"}) // a recorder does not fail
			}
			if err := f.service.sendBatch(f.Context(), p, batch{}, false); err == nil || !strings.Contains(err.Error(), "the cause") {
				f.Errorf("status %d: %v", status, err)
			}
		}
		f.answer = answerAsOutdated
		if f.service.sendBatch(f.Context(), p, batch{}, false) == nil {
			f.Error("the probe is not repeated")
		}
	})
}
