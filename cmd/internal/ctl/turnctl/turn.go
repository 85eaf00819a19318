// Package turnctl has the commands of `sotto ctl` for the TURN server.
package turnctl

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/feature/turnserver"
)

// Commands is `sotto ctl turn`.
type Commands struct {
	List        turnList        `cmd:"" default:"1" help:"List TURN allocations."`
	Get         turnGet         `cmd:"" help:"Show one allocation."`
	End         turnEnd         `cmd:"" help:"Delete an allocation immediately. Its client may allocate again."`
	Drain       turnDrain       `cmd:"" help:"Redirect or refuse new allocations until the server restarts, and show how many remain."`
	Status      turnStatus      `cmd:"" help:"On a relay that runs alone: say whether its calls would survive its loss, and if not, why."`
	RemoveRelay turnRemoveRelay `cmd:"" help:"Remove a lost relay from the cluster of a relay that runs alone."`
	Secrets     turnSecrets     `cmd:"" help:"Show how many allocations use each shared secret."`
	Credentials turnCredentials `cmd:"" help:"Issue a time-limited username and password for this machine's TURN server."`
}

type (
	turnList struct{}
	turnGet  struct {
		ID string `arg:"" help:"Allocation ID."`
	}
	turnEnd struct {
		ID string `arg:"" help:"Allocation ID."`
	}
	turnCredentials struct {
		User     string        `help:"User that the allocations count against for quotas." default:"operator"`
		Lifetime time.Duration `help:"How long the credentials can create allocations." default:"24h"`
	}
)

// Run lists the allocations.
func (turnList) Run(c *ctl.Client) error {
	var out struct {
		Allocations []admin.Allocation
		Unreachable []string
	}
	return c.Call(http.MethodGet, "/turn/allocations", nil, &out, func(w io.Writer) {
		defer ctl.PrintUnreachable(w, out.Unreachable)
		if len(out.Allocations) == 0 {
			fmt.Fprintln(w, "no allocations")
			return
		}
		fmt.Fprintln(w, "ID\tUSER\tREALM\tTRANSPORT\tCLIENT\tRELAYED\tCHANNELS\tBYTES UP\tBYTES DOWN\tEXPIRES"+ctl.ColumnsIf(out.Allocations[0].Node != "", "NODE"))
		for _, a := range out.Allocations {
			var up, down uint64
			for _, r := range a.Relays {
				up, down = up+r.UpBytes, down+r.DownBytes
			}
			// User names are untrusted: quoting keeps control characters out of the terminal.
			fmt.Fprintf(w, "%s\t%q\t%s\t%s\t%s\t%s/%s\t%d\t%d\t%d\t%s%s\n",
				a.ID, a.User, a.Realm, a.Transport, a.Client, a.Relayed, a.Protocol, len(a.Channels), up, down, a.Expires.Local().Format(time.TimeOnly),
				ctl.ColumnsIf(a.Node != "", a.Node))
		}
	})
}

// Run shows one allocation.
func (v turnGet) Run(c *ctl.Client) error {
	var out struct{ Allocations []admin.Allocation }
	found := false
	err := c.Call(http.MethodGet, "/turn/allocations", nil, &out, func(w io.Writer) {
		for _, a := range out.Allocations {
			if a.ID == v.ID {
				found = true
				printAllocation(w, a)
			}
		}
	})
	if err == nil && !found && !c.JSON {
		return fmt.Errorf("ctl: allocation %s not found; `ctl turn list` lists the allocations", v.ID)
	}
	return err
}

func printAllocation(w io.Writer, a admin.Allocation) {
	fmt.Fprintf(w, "user\t%q in realm %s\nclient\t%s over %s, to %s\nrelayed\t%s/%s\nmobile\t%t\ncreated\t%s\nexpires\t%s\n",
		a.User, a.Realm, a.Client, a.Transport, a.Server, a.Relayed, a.Protocol, a.Mobile, a.Created.Local().Format(time.DateTime), a.Expires.Local().Format(time.DateTime))
	if a.SecretFingerprint != "" {
		fmt.Fprintf(w, "secret\t%s\n", a.SecretFingerprint)
	}
	for _, p := range a.Permissions {
		fmt.Fprintf(w, "permission\t%s\n", p)
	}
	for _, ch := range a.Channels {
		fmt.Fprintf(w, "channel\t0x%04X to %s, relayed by %s\n", ch.Number, ch.Peer, ch.Engine)
	}
	for _, r := range a.Relays {
		fmt.Fprintf(w, "engine %s\t%d packets, %d bytes up; %d packets, %d bytes down\n", r.Engine, r.UpPackets, r.UpBytes, r.DownPackets, r.DownBytes)
	}
	fmt.Fprintf(w, "dropped\t%d over the bandwidth limit, %d without a permission\n", a.OverBandwidth, a.NoPermission)
}

// Run deletes an allocation.
func (v turnEnd) Run(c *ctl.Client) error {
	var out struct{ Unreachable []string }
	return c.Call(http.MethodDelete, "/turn/allocations/"+url.PathEscape(v.ID), nil, &out, func(w io.Writer) {
		if fmt.Fprintln(w, "ended"); len(out.Unreachable) > 0 {
			fmt.Fprintf(w, "no answer from %s; a standby that takes over before it is reached may restore the allocation\n", strings.Join(out.Unreachable, ", "))
		}
	})
}

// Run computes TURN credentials locally, without a request to the appliance.
func (v turnCredentials) Run(c *ctl.Client) error {
	cfg, dir, err := c.Locate()
	if err != nil {
		return err
	}
	issued, err := turnserver.IssueCredentials(cfg.TURN, dir, v.User, time.Now().Add(v.Lifetime))
	if err != nil {
		return err
	}
	if c.JSON {
		return json.NewEncoder(c.Stdout).Encode(map[string]any{"username": issued.Username, "credential": issued.Password, "expiresAt": issued.Expires.UTC()})
	}
	_, err = fmt.Fprintf(c.Stdout, "user      %s\npassword  %s\nexpires   %s\n", issued.Username, issued.Password, issued.Expires.Local().Format(time.DateTime))
	return err
}
