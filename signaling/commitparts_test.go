package signaling

import (
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/signaling/wire"
)

func TestOnlySmallCommitPartsAreRateLimited(t *testing.T) {
	inBubble(t, nil, func(t *testing.T, p *nodePair) {
		ann := p.encrypting("Ann", true)
		must[*wire.E2EEKeyOK](ann, &wire.E2EEKey{KeyPackage: "ann"})
		task, burst := see[*wire.E2EETask](ann).Task, p.svc.cfg.RequestBurst
		for range burst + 5 {
			must[*wire.E2EECommitOK](ann, &wire.E2EECommit{Task: task, Welcome: strings.Repeat("w", 16_000), More: true})
		}
		for range burst {
			reply := ann.ask(&wire.E2EECommit{Task: task, Welcome: "w", More: true})
			if failure, ok := reply.(*wire.Failure); ok && failure.Error.Code == wire.RateLimited {
				return
			}
		}
		t.Error("small parts were not limited")
	})
}
