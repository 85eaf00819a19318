// Package bench lists the benchmarks of `sotto bench`.
//
// Each benchmark is a subpackage that starts the appliance as a child process, applies a load and
// reads the child's resource use from /proc, so that the load generator's cost is never counted as
// the server's. Package bench/internal/runner describes how to add one.
package bench

import (
	"fmt"
	"reflect"

	"github.com/sotto-edge/sotto/bench/e2ee"
	"github.com/sotto-edge/sotto/bench/internal/calls"
	"github.com/sotto-edge/sotto/bench/internal/capacity"
	"github.com/sotto-edge/sotto/bench/internal/faults"
	"github.com/sotto-edge/sotto/bench/internal/joins"
	"github.com/sotto-edge/sotto/bench/internal/searches"
	"github.com/sotto-edge/sotto/bench/internal/spaces"
	"github.com/sotto-edge/sotto/bench/internal/terminal"
	"github.com/sotto-edge/sotto/bench/internal/viewers"
	"github.com/sotto-edge/sotto/bench/kms"
	"github.com/sotto-edge/sotto/bench/sfu"
	"github.com/sotto-edge/sotto/bench/turn"
)

// Terminal is where a bench writes to. The command line binds one for the Run methods.
type Terminal = terminal.Terminal

// Commands are the benches, for the command line to embed.
type Commands struct {
	Names Names `cmd:"" default:"withargs" hidden:"" help:"Print the names of the benchmarks."`

	SFU  sfu.Command  `cmd:"" name:"sfu" help:"Benchmark media forwarding to many receivers: CPU per packet, loss, latency, memory and join time."`
	KMS  kms.Command  `cmd:"" name:"kms" help:"Benchmark KMS sessions, key creation and key reads: throughput, latency and CPU."`
	TURN turn.Command `cmd:"" name:"turn" help:"Benchmark the TURN relay: CPU per packet, loss, latency, memory per allocation and allocation rate."`
	E2EE e2ee.Command `cmd:"" name:"e2ee" help:"Benchmark end-to-end encryption: bytes per frame, server CPU and memory, join time and rekey time."`

	Broadcast viewers.Command `cmd:"" name:"broadcast" help:"Benchmark an encrypted viewer link with many viewers: server CPU and memory, loss, rekeys and key delivery."`
	Messaging spaces.Command  `cmd:"" name:"messaging" help:"Benchmark messaging: durable messages per second, delivery time, memory per client and search time."`
	Failover  faults.Command  `cmd:"" name:"failover" help:"Benchmark the loss of a cluster node: the media gap of each client, compared with plain reconnection."`
	SIP       calls.Command   `cmd:"" name:"sip" help:"Benchmark the SIP gateway with G.711 calls: CPU and memory per call, answer time, added delay and loss."`

	Capacity  capacity.Command `cmd:"" name:"capacity" help:"Add participants to encrypted video meetings until quality falls or the server sheds load: participants per core, and what ran out."`
	Signaling joins.Command    `cmd:"" name:"signaling" help:"Benchmark signaling: joins per second, request and event latency, and connections held."`
	Search    searches.Command `cmd:"" name:"search" help:"Benchmark search over a large history: indexing rate, index size and the time of each kind of query."`
}

// Names prints the names of the benches, one a line.
type Names struct {
	List bool `help:"Print the names of the benchmarks, one per line."`
}

// Run prints them.
func (Names) Run(t Terminal) error {
	list := reflect.TypeFor[Commands]()
	for i := range list.NumField() {
		if name, ok := list.Field(i).Tag.Lookup("name"); ok {
			if _, err := fmt.Fprintln(t.Out, name); err != nil {
				return fmt.Errorf("bench: %w", err)
			}
		}
	}
	return nil
}
