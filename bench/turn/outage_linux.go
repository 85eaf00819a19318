package turn

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/bench/internal/child"
	"github.com/sotto-edge/sotto/test/lab/netns"
)

// floatingAddress is where clients and peers reach the relay that a standby takes over from.
var floatingAddress = netip.MustParseAddr("198.18.6.1")

// measureOutages fills Result.Outages for the target.
func (r *run) measureOutages(ctx context.Context) error {
	withStandby := r.subjects[0].target == relayProgram && r.place.server != nil
	if !withStandby {
		r.tell("skipping the takeover, which needs --target %s and network namespaces", relayProgram)
	}
	for _, count := range slices.Compact([]int{1, max(1, r.command.Allocations)}) {
		runs := make([]Outage, r.command.Runs)
		for i := range runs {
			runs[i].Allocations = count
			if err := r.interruptCalls(ctx, &runs[i], withStandby); err != nil {
				return err
			}
			r.tell("%s", runs[i].format())
		}
		r.result.Outages = append(r.result.Outages, summarizeOutages(runs))
	}
	return nil
}

// interruptCalls restarts a new server twice, and then lets a standby take over.
func (r *run) interruptCalls(ctx context.Context, out *Outage, withStandby bool) (err error) {
	p, err := newPlace(r.command.Loopback, devices{r.command.Offloads, r.command.GRO})
	if err != nil {
		return err
	}
	defer p.close()
	r = &run{command: r.command, subjects: r.subjects, place: p}
	a, config := p.addresses("ipv4"), ""
	if withStandby {
		a.listen, a.relay = floatingAddress, floatingAddress
		config = fmt.Sprintf("floating_address = %q\n[cluster]\nname = 'relay'\nadvertise = '198.18.5.1'\n", floatingAddress)
		if err := errors.Join(p.addStandby(devices{r.command.Offloads, r.command.GRO}), p.routeFloating(1, 2), assignFloating(p.server)); err != nil {
			return err
		}
	}
	s, err := start(ctx, p, a, r.subjects[0], 0, out.Allocations, config)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.Stop()) }()
	peer, err := r.peer(ctx, a)
	if err != nil {
		return err
	}
	defer peer.Close()
	clients, err := r.occupy(ctx, a, s, peer, out.Allocations)
	if err != nil {
		return err
	}
	defer leave(clients)
	calls := startCalls(clients, peer)
	defer calls.stop()

	restart := func(signal syscall.Signal) (float64, error) {
		if err := s.awaitBackgroundWork(ctx, len(clients)); err != nil {
			return 0, err
		}
		return calls.measureGap(ctx, s, func() error { return s.restart(ctx, signal) })
	}
	if out.SIGTERMSeconds, err = restart(syscall.SIGTERM); err != nil {
		return err
	}
	if out.SIGKILLSeconds, err = restart(syscall.SIGKILL); err != nil || !withStandby {
		return err
	}
	standby, err := r.startStandby(ctx, s)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, standby.Stop()) }()
	if err := standby.awaitMetric(ctx, "sotto_turn_records_held", len(clients)); err != nil {
		return err
	}
	if err := errors.Join(s.Kill(), p.routeFloating(3, 4)); err != nil {
		return err
	}
	out.TakeoverSeconds, err = calls.measureGap(ctx, standby, func() error { return assignFloating(p.standby) })
	return err
}

// startStandby sets a standby up with the operator's two commands.
func (r *run) startStandby(ctx context.Context, relay *server) (*server, error) {
	what := r.subjects[0]
	var invitation []byte
	var err error
	r.place.server.Do(func() {
		invitation, err = readOutput(exec.CommandContext(ctx, what.binary, "setup", "invite", "--config", relay.sotto.ConfigFile, "--data", relay.sotto.DataDir), nil)
	})
	if err != nil {
		return nil, err
	}
	s, err := child.Start(ctx, child.Options{
		Binary: what.binary, RelayOnly: true, Inside: r.place.standby.Do,
		WriteConfig: func(file, data string) error {
			join := exec.CommandContext(ctx, what.binary, "setup", "join", "--file", file, "--data", data, "--set", "cluster.name=standby",
				"--set", "cluster.advertise=198.18.5.2", "--set", "server.admin_listen=127.0.0.1:0", "--set", "log.level=warn", "--set", "turn.engine="+what.engine)
			_, err := readOutput(join, invitation)
			return err
		},
	})
	if err != nil {
		return nil, err
	}
	return &server{Process: s.Process, sotto: s, at: relay.at, engine: relay.engine}, nil
}

func readOutput(cmd *exec.Cmd, stdin []byte) ([]byte, error) {
	var stderr bytes.Buffer
	cmd.Stdin, cmd.Stderr = bytes.NewReader(stdin), &stderr
	stdout, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("bench: %s: %w: %s", cmd, err, stderr.Bytes())
	}
	return stdout, nil
}

// addStandby adds a machine with links to the clients, to the peer and to the server.
func (p *place) addStandby(d devices) (err error) {
	if p.standby, err = netns.NewMachine(); err != nil {
		return err
	}
	link := func(subnet int, first *netns.Machine, device string, second *netns.Machine, otherDevice string) error {
		return netns.Join(netns.End{Machine: first, Device: device, Addresses: []string{fmt.Sprintf("198.18.%d.1/24", subnet)}},
			netns.End{Machine: second, Device: otherDevice, Addresses: []string{fmt.Sprintf("198.18.%d.2/24", subnet)}}, !d.offloads)
	}
	return errors.Join(link(3, p.standby, "s0", p.client, "c1"), link(4, p.standby, "s1", p.peer, "p1"), link(5, p.server, "s2", p.standby, "s2"),
		p.standby.IP("route add 198.18.64.0/18 via 198.18.3.2"), p.standby.IP("route add 198.18.2.2 via 198.18.4.2"))
}

// routeFloating makes the clients and the peer send to the floating address through these subnets.
func (p *place) routeFloating(clientSubnet, peerSubnet int) error {
	const route = "route replace %s via 198.18.%d.1"
	return errors.Join(p.client.IP(fmt.Sprintf(route, floatingAddress, clientSubnet)), p.peer.IP(fmt.Sprintf(route, floatingAddress, peerSubnet)))
}

func assignFloating(to *netns.Machine) error {
	return to.IP(fmt.Sprintf("addr add %s dev s0", floatingAddress))
}

// restart starts the next process as soon as a signal has ended this one.
func (s *server) restart(ctx context.Context, signal os.Signal) error {
	err := s.sotto.Restart(ctx, signal)
	s.Process = s.sotto.Process
	return err
}

// awaitBackgroundWork returns when Sotto has given that many channels to its engine, and has stopped saving.
func (s *server) awaitBackgroundWork(ctx context.Context, channels int) error {
	saved := -1.0
	return s.pollMetrics(ctx, "save and offload its allocations", func(metrics map[string]float64) bool {
		before := saved
		saved = metrics[savedMetric]
		return saved == before && s.hasFinished(metrics, channels)
	})
}

func (s *server) awaitMetric(ctx context.Context, name string, atLeast int) error {
	return s.pollMetrics(ctx, fmt.Sprintf("reach %s %d", name, atLeast), func(metrics map[string]float64) bool { return metrics[name] >= float64(atLeast) })
}

func (s *server) pollMetrics(ctx context.Context, goal string, done func(map[string]float64) bool) error {
	for deadline := time.Now().Add(outageLimit); time.Now().Before(deadline); time.Sleep(100 * time.Millisecond) {
		if metrics, err := s.sotto.Metrics(ctx); err != nil || done(metrics) {
			return err
		}
	}
	return fmt.Errorf("bench: the server does not %s: %s", goal, s.Log())
}
