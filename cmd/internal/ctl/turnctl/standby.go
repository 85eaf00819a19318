package turnctl

import (
	"cmp"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"github.com/sotto-edge/sotto/cmd/internal/ctl"
	"github.com/sotto-edge/sotto/control/admin"
)

type turnStatus struct{}

// Run prints whether a loss would be survived.
func (turnStatus) Run(c *ctl.Client) error {
	var status admin.RelayRedundancy
	return c.Call(http.MethodGet, "/turn/redundancy", nil, &status, func(w io.Writer) {
		if status.Survives {
			fmt.Fprintln(w, "Calls over UDP would survive the loss of a relay.")
		} else {
			fmt.Fprintln(w, "The loss of a relay would end calls.")
		}
		for _, p := range status.Problems {
			fmt.Fprintf(w, "- %s: %s\n", p.Found, p.Remedy)
		}
		if len(status.Addresses) > 0 {
			fmt.Fprintln(w, "\nADDRESS\tON RELAY\tREADY STANDBYS\tMOVABLE\tPINNED\tIDLE")
		}
		for _, a := range status.Addresses {
			fmt.Fprintf(w, "%s\t%s\t%s\t%d\t%d\t%d\n", a.Address, cmp.Or(a.Holder, "-"), cmp.Or(strings.Join(a.Standbys, ", "), "-"), a.Movable, a.Pinned, a.Idle)
		}
		for _, a := range status.Addresses {
			if a.Pinned > 0 {
				fmt.Fprintf(w, "A move of %s would end its pinned calls: %s.\n", a.Address, describePinned(a))
			}
			if a.Delay.Found != "" {
				fmt.Fprintf(w, "%s has not moved, because %s: %s\n", a.Address, a.Delay.Found, a.Delay.Remedy)
			}
			for _, name := range a.Draining {
				fmt.Fprintf(w, "%s is draining, and takes %s only if no standby is ready.\n", name, a.Address)
			}
		}
		if len(status.Relays) > 0 {
			fmt.Fprintln(w, "\nRELAY\tSTATE")
		}
		for _, r := range status.Relays {
			state := "unreachable"
			if r.Self {
				state = "this relay"
			} else if r.Reachable {
				state = "connected"
			}
			fmt.Fprintf(w, "%s\t%s\n", r.Name, state)
		}
	})
}

// describePinned counts the calls at an address by the reason why they cannot move.
func describePinned(a admin.RelayAddress) string {
	var parts []string
	add := func(count int, reason string) {
		if count > 0 {
			parts = append(parts, fmt.Sprint(count, " ", reason))
		}
	}
	add(a.Pinned-a.LocalPeers-a.FixedRelays, "over TCP, TLS or DTLS")
	add(a.LocalPeers, "to a media server on the relay's machine")
	add(a.FixedRelays, "relayed from the machine's own address")
	return strings.Join(parts, "; ")
}

type turnRemoveRelay struct {
	Name string `arg:"" help:"Name of the relay, as 'ctl turn status' lists it."`
}

// Run removes a relay from the cluster.
func (v turnRemoveRelay) Run(c *ctl.Client) error {
	var out struct{ Unreachable []string }
	return c.Call(http.MethodDelete, "/turn/relays/"+url.PathEscape(v.Name), nil, &out, func(w io.Writer) {
		fmt.Fprintf(w, "Removed %s. Its disk still has the secrets and the cluster's keys, so erase it.\n", v.Name)
		if len(out.Unreachable) > 0 {
			fmt.Fprintf(w, "These relays learn of the removal when they are back: %s\n", strings.Join(out.Unreachable, ", "))
		}
	})
}
