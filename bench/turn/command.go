// Package turn benchmarks the TURN relay: allocations, and ChannelData over UDP between clients and
// a peer.
//
// It guarantees that:
//   - the server's cost is read from the server's process alone;
//   - every packet is numbered and its order is checked;
//   - every target server is loaded through the same sockets in the same way;
//   - nothing is left running when Run returns.
//
// As root it places client, server and peer in separate network namespaces, so that packets
// traverse the kernel's network stack as between hosts; otherwise it uses loopback. Packets have
// one size and a constant rate, interleaved across flows or in bursts per flow.
package turn

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/report"
	"github.com/sotto-edge/sotto/bench/internal/runner"
	"github.com/sotto-edge/sotto/bench/internal/terminal"
)

// The servers.
const (
	Sotto  = "sotto"
	Coturn = "coturn"
)

// relayProgram is the server that is only a relay.
const relayProgram = "sotto-turn"

// The ways that packets take, and the orders that they come in.
const (
	Up   = "up"   // from clients to the peer
	Down = "down" // from the peer to clients

	Interleaved = "interleaved"
	Bursts      = "bursts"
)

// Command is `sotto bench turn`.
type Command struct {
	Target      string        `enum:"sotto,coturn,sotto-turn" default:"sotto" help:"Server to measure: sotto, sotto-turn (beside this program or in PATH), or coturn (turnserver from apt)."`
	Engine      string        `enum:"auto,tcx,xdp,batch,off" default:"auto" help:"Relay engine of sotto (turn.engine)."`
	Clients     int           `default:"20" help:"Number of clients, each with one allocation and one channel."`
	Rate        int           `default:"20000" help:"Total packets per second."`
	Sizes       []int         `default:"160,1200" help:"Payload sizes in bytes."`
	Directions  []string      `enum:"up,down" default:"up,down" help:"Directions to measure: up (clients to peer), down (peer to clients)."`
	Families    []string      `enum:"ipv4,ipv6" default:"ipv4,ipv6" help:"Address families to measure."`
	Orders      []string      `enum:"interleaved,bursts" default:"interleaved" help:"Packet order: interleaved (one packet per client in turn) or bursts (eight per client)."`
	Duration    time.Duration `default:"2s" help:"Measurement time for each combination."`
	Beside      string        `placeholder:"NAME" help:"Baseline that alternates with the target under each load: coturn, sotto-turn, a sotto engine (tcx, xdp, batch, off), or the path of another sotto or sotto-turn binary."`
	Runs        int           `default:"1" help:"Runs of each measurement; the medians are reported."`
	Allocations int           `default:"1000" help:"Allocations to create for measuring the CPU time and memory of each, and their rate; 0 skips this."`
	Settle      time.Duration `default:"500ms" help:"Time between the last allocation and the reading of memory and CPU time. With 5s, the server has returned its free memory."`
	Outages     bool          `help:"Also measure the audio gap of a restart and, for sotto-turn as root, of a standby's takeover: for one call, and among --allocations."`
	Frames      int           `default:"1000000" help:"Frames that the kernel generates for XDP to drop or relay, which measures the relay without sockets; 0 skips this. Requires root."`
	Loopback    bool          `help:"Measure on loopback even when running as root."`
	Offloads    bool          `help:"Enable checksum and segmentation offloads on the devices between namespaces. The kernel engine does not relay such packets."`
	GRO         bool          `default:"true" negatable:"" help:"Enable GRO on the server's devices, as NIC drivers do."`
	runner.Flags
}

// Bounds of a load.
const (
	minSize        = stampSize
	maxSize        = 1400
	maxClients     = 1000
	maxAllocations = 10000
	maxRate        = 200_000
	maxRuns        = 100
	maxFrames      = 1_000_000_000
)

// Validate implements what kong asks for.
func (c *Command) Validate() error {
	switch {
	case c.Clients < 1 || c.Clients > maxClients:
		return fmt.Errorf("--clients must be between 1 and %d", maxClients)
	case c.Allocations < 0 || c.Allocations > maxAllocations:
		return fmt.Errorf("--allocations must be between 0 and %d", maxAllocations)
	case c.Rate < 100 || c.Rate > maxRate:
		return fmt.Errorf("--rate must be between 100 and %d", maxRate)
	case c.Frames < 0 || c.Frames > maxFrames:
		return fmt.Errorf("--frames must be between 0 and %d", maxFrames)
	case c.Runs < 1 || c.Runs > maxRuns:
		return fmt.Errorf("--runs must be between 1 and %d", maxRuns)
	case c.Outages && c.Target == Coturn:
		return errors.New("--outages needs another --target, because a restart of coturn ends its calls")
	case c.Duration < 100*time.Millisecond:
		return errors.New("--duration must be at least 100ms")
	case slices.ContainsFunc(c.Sizes, func(n int) bool { return n < minSize || n > maxSize }):
		return fmt.Errorf("--sizes must be between %d and %d", minSize, maxSize)
	}
	return nil
}

// subject is a server to measure.
type subject struct{ name, target, binary, engine string }

// subjects finds the programs.
func (c *Command) subjects() ([]subject, error) {
	first, err := c.subject(c.Target)
	if err != nil || c.Beside == "" {
		return []subject{first}, err
	}
	second, err := c.subject(c.Beside)
	return []subject{first, second}, err
}

func (c *Command) subject(name string) (subject, error) {
	s := subject{name: name, target: Sotto, binary: c.Server, engine: c.Engine}
	switch name {
	case Coturn:
		file, err := exec.LookPath("turnserver")
		if err != nil {
			return subject{}, fmt.Errorf("bench: coturn is not installed (apt-get install coturn): %w", err)
		}
		s.target, s.binary = Coturn, file
	case relayProgram:
		file, err := exec.LookPath(filepath.Join(filepath.Dir(c.Server), relayProgram))
		if err != nil {
			file, err = exec.LookPath(relayProgram)
		}
		if err != nil {
			return subject{}, fmt.Errorf("bench: sotto-turn is not beside this program: %w", err)
		}
		s.target, s.binary = relayProgram, file
	case "tcx", "xdp", "batch", "off":
		s.name, s.engine = "sotto "+name, name
	case Sotto:
	default:
		s.name, s.binary = filepath.Base(name), name
		if s.name == relayProgram {
			s.name, s.target = name, relayProgram
		}
	}
	return s, nil
}

// Missing says why a server cannot be measured here; nil: it can.
func Missing(target string) error {
	_, err := (&Command{}).subject(target)
	return err
}

// Run measures and prints the result.
func (c *Command) Run(t terminal.Terminal) error {
	return runner.Run(t, c.Flags, func(ctx context.Context, env runner.Env) (*Result, error) {
		c.Server = env.Server
		subjects, err := c.subjects()
		if err != nil {
			return nil, err
		}
		return measure(ctx, c, subjects, env.Progress)
	})
}

// Text is the result as a table for people.
func (r *Result) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d clients %s\n", r.Clients, r.place())
	for _, s := range r.Servers {
		fmt.Fprintf(&b, "%s, engine %s", s.Server, s.Engine)
		if r.Allocations > 0 {
			fmt.Fprintf(&b, ", per allocation with one channel: memory %s, CPU %s; %.0f allocations per second",
				report.FormatGrowth(kilobytes(s.RSSPerAllocation), s.RSSPerAllocation, r.Allocations), microseconds(s.ServerCPUNSPerAllocation), s.AllocationsPerSecond)
			fmt.Fprintf(&b, "\n  with %d allocations: %s", r.Allocations, s.formatMemory())
		}
		b.WriteString("\n")
	}
	w := tabwriter.NewWriter(&b, 0, 0, 2, ' ', 0)
	fmt.Fprint(w, "\nload\tserver\tpackets/s\tload achieved\tlost\tserver µs/packet\tsystem time\tendpoint µs/packet\tlatency p50, p99\n")
	for _, l := range r.Loads {
		for i := range l.Servers {
			s := &l.Servers[i]
			ratio := ""
			if i == 0 && len(l.Servers) > 1 {
				ratio = fmt.Sprintf(" ×%.2f, with endpoints ×%.2f", l.Ratio, l.WholeRatio)
			}
			fmt.Fprintf(w, "%s\t%s\t%.0f\t%.1f %%\t%d\t%s%s\t%.0f %%\t%.2f\t%.2f, %.2f ms\n", l.Label(), s.Server, s.PacketsPerSecond, 100*s.LoadReachedRatio,
				s.PacketsLost, s.spread(), ratio, 100*s.ServerSystemRatio, s.EndsCPUNSPerPacket/1e3, s.LatencyP50*1e3, s.LatencyP99*1e3)
		}
	}
	_ = w.Flush() // into memory
	b.WriteString(r.explainKernelTime())
	for _, o := range r.Outages {
		b.WriteString("\n" + o.format())
	}
	if len(r.Outages) > 0 {
		b.WriteString("\n")
	}
	if f := r.Frames; f != nil {
		fmt.Fprintf(&b, "\nframes without sockets: %.0f ns dropped on arrival, %.0f ns relayed by XDP and then dropped, ×%.2f\n", f.DropNS, f.RelayNS, f.Ratio)
	}
	return b.String()
}
