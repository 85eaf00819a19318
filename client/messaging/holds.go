package messaging

import (
	"context"
	"net/http"
	"net/url"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// HoldScope is the subject of a legal hold.
type HoldScope struct {
	Accounts []string // or addresses; each space that one of them is or was a member of is held
	Spaces   []string // IDs of further spaces
}

// Hold is a legal hold. It remains as a record after its release.
type Hold struct {
	Name string
	HoldScope
	PlacedBy   string
	Placed     time.Time
	ReleasedBy string // empty while the hold is in force
	Released   time.Time
}

// Holds manages the organization's legal holds. Its methods fail with the code "forbidden" unless
// the account has the role compliance.
type Holds struct{ client *Client }

// Holds returns the manager of legal holds.
func (c *Client) Holds() Holds { return Holds{c} }

// Place places a hold. The name is 1 to 64 letters, digits, ".", "-" or "_", is visible to the
// appliance, and cannot be used for another hold. The hold also covers the bots of its accounts.
func (h Holds) Place(ctx context.Context, name string, scope HoldScope) error {
	custodians := custodianResolver{h.client.readDirectory}
	if err := custodians.resolveLists(ctx, &scope.Accounts); err != nil {
		return err
	}
	return h.client.api.call(ctx, http.MethodPut, "/holds/"+url.PathEscape(name), wire.HoldScope(scope), nil)
}

// Release ends a hold. What only this hold has kept is deleted within an hour.
func (h Holds) Release(ctx context.Context, name string) error {
	return h.client.api.call(ctx, http.MethodDelete, "/holds/"+url.PathEscape(name), nil, nil)
}

// List returns all holds by name, released ones included.
func (h Holds) List(ctx context.Context) (holds []Hold, err error) {
	for after := ""; ; after = holds[len(holds)-1].Name {
		var page wire.Holds
		if err := h.client.api.call(ctx, http.MethodGet, "/holds?limit=200&after="+url.QueryEscape(after), nil, &page); err != nil {
			return nil, err
		}
		for _, hold := range page.Holds {
			holds = append(holds, Hold{hold.Name, HoldScope(hold.HoldScope), hold.PlacedBy, hold.Placed, hold.ReleasedBy, hold.Released})
		}
		if !page.More || len(page.Holds) == 0 {
			return holds, nil
		}
	}
}
