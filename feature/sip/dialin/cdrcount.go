package dialin

import (
	"context"
	"errors"
	"net/http"
	"time"

	sipapi "github.com/sotto-edge/sotto/feature/sip/admin"
	"github.com/sotto-edge/sotto/internal/net/rpc"
)

// CountCDRs returns the number of calls that started before a time, in the databases of all connected gateways.
func (p *Phones) CountCDRs(ctx context.Context, before time.Time) (total int64, _ error) {
	url, counted := "http://gateway"+sipapi.Prefix+"/cdrs/count?until="+before.UTC().Format(time.RFC3339), map[string]bool{}
	for _, gateway := range p.gateways.Gateways() {
		var result sipapi.CDRCount
		client := rpc.Client{Send: gateway.RoundTrip, MaxResponseBytes: 4 << 10}
		if err := client.Call(ctx, http.MethodGet, url, nil, &result); err != nil {
			return 0, err
		}
		if !counted[result.Database] {
			counted[result.Database], total = true, total+result.Count
		}
	}
	if len(counted) == 0 {
		return 0, errors.New("no SIP gateway is connected")
	}
	return total, nil
}
