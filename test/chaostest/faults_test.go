//go:build linux

package chaostest

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

const defaultFaults = "power:owner,freeze:owner,cut:owner,power:gateway,freeze:gateway,cut:gateway," +
	"power:primary,freeze:primary,cut:primary,power:node,freeze:node,power:standby,cut:site"

var (
	faultKinds   = []string{"power", "freeze", "cut"}
	faultTargets = []string{"owner", "gateway", "node", "primary", "standby"}
)

// A fault is something that happens to the machine that has a role.
type fault struct {
	kind, target string
	machine      *lab.Machine
	node         *lab.Node // nil for a database server
}

func (f fault) String() string {
	if f.node != nil {
		return f.kind + ":" + f.target + " " + f.node.Name
	}
	return f.kind + ":" + f.target
}

func parseFaults(list string) (faults []fault, _ error) {
	for name := range strings.SplitSeq(list, ",") {
		kind, target, _ := strings.Cut(name, ":")
		if name != "cut:site" && (!slices.Contains(faultKinds, kind) || !slices.Contains(faultTargets, target)) {
			return nil, fmt.Errorf("unknown fault %q: want cut:site or KIND:TARGET, of %v and %v", name, faultKinds, faultTargets)
		}
		if name == "cut:standby" {
			return nil, errors.New("cut:standby is no fault: a standby has no clients")
		}
		faults = append(faults, fault{kind: kind, target: target})
	}
	return faults, nil
}

// selectMachine finds the machine that has the fault's role now.
func (f *fault) selectMachine(t *testing.T, m *meeting, random *rand.Rand) {
	switch f.target {
	case "primary":
		f.machine, _ = m.site.database.AwaitStandby()
	case "standby":
		_, f.machine = m.site.database.AwaitStandby()
	case "owner":
		f.node = must.Get(m.site.FindOwner(must.Context(t), m.Room))(t)
	case "gateway":
		f.node = m.findGateway(t)
	case "node":
		f.node = m.site.Nodes[random.IntN(len(m.site.Nodes))]
	}
	if f.node != nil {
		f.machine = &f.node.Machine
	}
}

func (f fault) inject(s *site) error {
	switch {
	case f.kind == "power":
		return f.machine.PowerOff()
	case f.kind == "freeze":
		return f.machine.Freeze()
	case f.target == "site":
		return s.cutBranch(f.node)
	case f.node != nil:
		return f.node.CutFromClients()
	}
	for _, n := range s.Nodes { // they are the clients of a database; replication continues
		if err := f.machine.Filter(fmt.Sprintf("-A INPUT -s %s -j DROP", n.Addr)); err != nil {
			return err
		}
		if err := n.Filter(fmt.Sprintf("-A INPUT -s %s -j DROP", f.machine.Addr)); err != nil {
			return err
		}
	}
	return nil
}

func (f fault) repair(t *testing.T, s *site) {
	must.Succeed(t, s.Heal(), f.machine.Heal(), f.machine.Thaw())
	if f.target == "site" {
		for _, m := range s.servers {
			must.Succeed(t, m.Heal())
		}
	}
	if f.kind != "power" {
		return
	}
	s.database.Boot(f.machine)
	if f.node != nil {
		must.Succeed(t, f.node.Start(must.Context(t)))
	}
}
