package upgrade

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/cluster/node"
	"github.com/sotto-edge/sotto/internal/net/rpc"
)

const (
	upgradeLinkPath    = "/upgrade"
	maxUpgradeResponse = 1 << 20
)

var errWitnessUpgrade = errors.New("a witness-only node serves no meetings: restart it instead")

// Witness is the admin.Upgrader of a witness-only node.
type Witness struct{}

// UpgradeNode implements admin.Upgrader.
func (Witness) UpgradeNode(context.Context, string, bool) (admin.NodeUpgrade, error) {
	return admin.NodeUpgrade{}, errWitnessUpgrade
}

// upgradeResponse is the body of the response to another node's request to upgrade.
type upgradeResponse struct {
	Result admin.NodeUpgrade `json:"result"`
	Error  string            `json:"error,omitempty"`
}

// ServeHTTP upgrades this node at the request of another.
func (u *Upgrader) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	_, _ = u.upgrade(r.URL.Query().Get("force") == "true", func(result admin.NodeUpgrade, err error) {
		response := upgradeResponse{Result: result}
		if err != nil {
			response.Error = err.Error()
		}
		body, _ := json.Marshal(response) // plain data
		w.Header().Set("Content-Length", strconv.Itoa(len(body)))
		_, _ = w.Write(body) // the other node may have given up
		_ = http.NewResponseController(w).Flush()
	})
}

// upgradeOtherNode asks another node of the cluster to upgrade itself.
func (u *Upgrader) upgradeOtherNode(ctx context.Context, name node.ID, force bool) (admin.NodeUpgrade, error) {
	if u.cfg.Cluster == nil {
		return admin.NodeUpgrade{}, admin.ErrNotFound
	}
	switch info, known := u.cfg.Cluster.Members.Get(name); {
	case !known:
		return admin.NodeUpgrade{}, admin.ErrNotFound
	case info.WitnessOnly:
		return admin.NodeUpgrade{}, errWitnessUpgrade
	}
	client := rpc.Client{Send: u.cfg.Cluster.Links.Transport(name).RoundTrip}
	body, err := client.Open(ctx, http.MethodPost, fmt.Sprintf("http://node%s?force=%t", upgradeLinkPath, force), nil)
	if err != nil {
		return admin.NodeUpgrade{}, fmt.Errorf("reach node %s: %w", name, err)
	}
	defer body.Close()
	// Unlike client.Call, this does not wait for the end of the body, which the replaced process may
	// never send.
	var response upgradeResponse
	if err := json.NewDecoder(io.LimitReader(body, maxUpgradeResponse)).Decode(&response); err != nil {
		return admin.NodeUpgrade{}, fmt.Errorf("read the response of node %s: %w", name, err)
	}
	if response.Error != "" {
		return admin.NodeUpgrade{}, errors.New(response.Error)
	}
	return response.Result, nil
}
