package clusterctl

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/admin"
)

// upgradeTimeout exceeds the sum of the server's own timeouts.
const upgradeTimeout = 3 * time.Minute

type nodeUpgrade struct {
	Name  string `arg:"" optional:"" default:"self" help:"Name of the node (default: the one that receives the request)."`
	Force bool   `help:"Upgrade even if that seals the KMS or ends meetings that cannot be handed over."`
}

// Run upgrades a node and prints the result.
func (u nodeUpgrade) Run(c *ctl.Client) error {
	client, err := c.ConnectAdmin()
	if err != nil {
		return err
	}
	client.Timeout = upgradeTimeout
	var result admin.NodeUpgrade
	path := fmt.Sprintf("/admin/v1/nodes/%s/upgrade?force=%t", url.PathEscape(u.Name), u.Force)
	err = c.Request(client, http.MethodPost, path, nil, &result, func(w io.Writer) {
		fmt.Fprintf(w, "Upgraded %s from %s to %s (process %d).\n", result.Node, result.PreviousVersion, result.Version, result.PID)
		fmt.Fprintf(w, "Meetings: %d, sessions: %d, media paused for %.0f ms.\n", result.Meetings, result.Sessions, result.PauseSeconds*1000)
		for _, warning := range result.Warnings {
			fmt.Fprintf(w, "Warning: %s\n", warning)
		}
	})
	if err != nil && strings.Contains(err.Error(), "no such resource") { // the response of 0.1.0
		return errors.New("the running version cannot upgrade in place; restart it to run the new one (systemctl restart sotto)")
	}
	return err
}
