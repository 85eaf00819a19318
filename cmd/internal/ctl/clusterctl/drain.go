package clusterctl

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/admin"
)

type nodeDrain struct {
	Name    string        `arg:"" optional:"" default:"self" help:"Name of the node (default: the one that receives the request)."`
	Cancel  bool          `help:"Let the node take meetings again."`
	Timeout time.Duration `help:"How long to wait until the node is empty; the drain itself goes on. 0 does not wait." default:"10m"`
}

// Run starts the drain and prints its progress until the node is empty.
func (v nodeDrain) Run(c *ctl.Client) error {
	client, err := c.ConnectAdmin()
	if err != nil {
		return err
	}
	method, path := http.MethodPut, "/admin/v1/nodes/"+url.PathEscape(v.Name)+"/drain"
	if v.Cancel {
		method = http.MethodDelete
	}
	var shown admin.Drain
	for deadline := time.Now().Add(v.Timeout); ; method = http.MethodGet {
		response, err := client.Do(method, path, nil)
		if err != nil {
			return err
		}
		var d admin.Drain
		if err := json.Unmarshal(response, &d); err != nil {
			return fmt.Errorf("ctl: cannot decode the response: %w", err)
		}
		if d != shown && c.JSON {
			_, err = c.Stdout.Write(response)
		} else if d != shown {
			_, err = fmt.Fprintln(c.Stdout, describeDrain(d))
		}
		switch shown = d; {
		case err != nil || d.Done || v.Cancel || v.Timeout == 0:
			return err
		case !d.Draining:
			return errors.New("ctl: the drain was cancelled, or the node has restarted")
		case time.Now().After(deadline):
			return fmt.Errorf("ctl: %s is not empty after %s; it keeps draining", d.Node, v.Timeout)
		}
		time.Sleep(200 * time.Millisecond)
	}
}

func describeDrain(d admin.Drain) string {
	switch {
	case !d.Draining:
		return d.Node + " takes meetings"
	case d.Done && d.Allocations > 0:
		return fmt.Sprintf("%s has no meetings left and can be stopped; TURN allocations that remain: %d", d.Node, d.Allocations)
	case d.Done:
		return d.Node + " is empty and can be stopped"
	}
	line := fmt.Sprintf("%s is draining: meetings %d, sessions %d, standby roles %d", d.Node, d.Meetings, d.Sessions, d.Standby)
	if d.Immovable > 0 {
		line += fmt.Sprintf("; pinned or PERC meetings that must end first: %d", d.Immovable)
	}
	return line
}
