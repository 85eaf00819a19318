//go:build linux

package installtest

import (
	"cmp"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/control/admin"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// The events of a sequence. A step is EVENT:ROLE or wait:SECONDS, where a role is that of a machine
// before the first step.
const (
	eventStop    = "stop"    // a clean shutdown
	eventCut     = "cut"     // a loss of power
	eventDestroy = "destroy" // the same, and the disk never returns
	eventHang    = "hang"    // of Patroni
	eventReturn  = "return"  // ends a stop, a cut or a hang
)

var sequenceRoles = []string{"primary", "synchronous", "other"}

// generateSequence returns three events. If they leave no machine on, one then returns.
func generateSequence(seed uint64) string {
	random, last := rand.New(rand.NewPCG(seed, 0)), map[string]string{}
	isOn := func(role string) bool { return slices.Contains([]string{"", eventHang, eventReturn}, last[role]) }
	var steps []string
	for len(steps) < 6 || !slices.ContainsFunc(sequenceRoles, isOn) {
		role := sequenceRoles[random.IntN(3)]
		event := []string{eventStop, eventCut, eventDestroy, eventHang, eventReturn}[random.IntN(5)]
		hasOtherDisk := slices.ContainsFunc(sequenceRoles, func(other string) bool { return other != role && last[other] != eventDestroy })
		switch {
		case last[role] == eventDestroy, event == last[role], len(steps) >= 6 && event != eventReturn:
		case event == eventReturn && last[role] == "":
		case event == eventDestroy && !hasOtherDisk:
		case event != eventReturn && event != eventDestroy && !isOn(role):
		default:
			last[role] = event
			steps = append(steps, event+":"+role, fmt.Sprint("wait:", []int{0, 2, 8, 30}[random.IntN(4)]))
		}
	}
	return strings.Join(steps[:len(steps)-1], " ")
}

func TestSequencesArePossible(t *testing.T) {
	for seed := range uint64(200) {
		steps := generateSequence(seed)
		if events := strings.Count(steps, ":") - strings.Count(steps, "wait:"); events < 3 || events > 4 || strings.Count(steps, eventDestroy) > 2 {
			t.Errorf("seed %d: %s", seed, steps)
		}
	}
}

// TestClusterSurvivesSequences checks that the cluster serves after several failures, by itself or after the
// remedies of its status, and that it loses no acknowledged write without a warning. SEQUENCE_SEEDS lists
// other seeds. An even seed runs on Debian 12, and one that ends in 5 or 6 runs sotto.
func TestClusterSurvivesSequences(t *testing.T) {
	for _, tt := range []struct {
		name   string
		system debianSystem
		steps  string
	}{
		{"shutdown in turn", debian12, "stop:synchronous wait:8 stop:other wait:8 stop:primary return:synchronous return:other"},
		{"two disks", debian13, "destroy:primary destroy:synchronous"},
		{"hung primary", debian12, "hang:primary"},
		{"lone primary", debian13, "stop:other wait:8 stop:synchronous wait:8 cut:primary return:other return:synchronous"},
		{"two power cuts", debian12, "cut:synchronous cut:other"},
	} {
		t.Run(tt.name, func(t *testing.T) { runSequence(t, tt.system, "sotto-edge", tt.steps) })
	}
	for text := range strings.FieldsSeq(cmp.Or(os.Getenv("SEQUENCE_SEEDS"), "1 2 3 4 5 6")) {
		t.Run("seed "+text, func(t *testing.T) {
			seed, program := must.Get(strconv.ParseUint(text, 10, 64))(t), "sotto-edge"
			if seed%10 == 5 || seed%10 == 6 {
				program = "sotto"
			}
			runSequence(t, []debianSystem{debian12, debian13}[seed%2], program, generateSequence(seed))
		})
	}
}

// sequence is a cluster that undergoes failures, and its operator.
type sequence struct {
	t      *testing.T
	nodes  []*clusterMachine
	writer *writer
	plans  string // what the recoveries printed before they asked
	// reachable is how many of the acknowledged writes the running machines had at the last recovery.
	reachable int
}

func runSequence(t *testing.T, system debianSystem, program, steps string) {
	nodes := system.formCluster(t, program)
	s := &sequence{t: t, nodes: nodes, writer: startWriter(t, nodes)}
	owner := nodes[0].connectAsOwner()
	room := owner.awaitNewMeeting()
	nodes[0].run(program + " ctl conferences close -- " + room)

	primary, synchronous, other := (&edgeCluster{nodes: nodes}).listRoles()
	byRole := map[string]*clusterMachine{"primary": primary, "synchronous": synchronous, "other": other}
	t.Logf("%s on %s, with the primary on %s and the synchronous standby on %s: %s", program, system, primary.name, synchronous.name, steps)
	for step := range strings.FieldsSeq(steps) {
		if event, target, _ := strings.Cut(step, ":"); event == "wait" {
			<-time.After(must.Get(time.ParseDuration(target + "s"))(t))
		} else {
			s.applyEvent(event, byRole[target])
		}
	}

	began := time.Now()
	s.followStatus()
	for _, m := range s.listServing() {
		owner = m.connectAsOwner()
		owner.closed = []string{room}
		owner.awaitNewMeeting()
		owner.expectClosedRooms()
	}
	lost := s.writer.listLost()
	t.Logf("the cluster serves after %.0f s, and has lost %d of %d acknowledged writes", time.Since(began).Seconds(), len(lost), s.writer.countAcknowledged())
	if len(lost) > 0 && !strings.Contains(s.plans, "may be lost") {
		t.Error("no recovery has warned of the loss")
	}
	if len(lost) > 0 && lost[0] < s.reachable {
		t.Errorf("write %d is lost, although a running machine had the first %d", lost[0], s.reachable)
	}
	if !t.Failed() {
		cutPower(s.listRunning()...) // a shutdown would wait for a hung Patroni
	}
}

func (s *sequence) applyEvent(event string, m *clusterMachine) {
	const signalPatroni = "systemctl kill --kill-whom=main sotto-patroni --signal="
	switch isOff := m.nspawn.Exited(); {
	case event == eventStop:
		m.shutDown()
	case event == eventHang:
		m.await(signalPatroni + "STOP")
	case event == eventReturn && isOff:
		m.powerOn(s.t)
		s.writer.addMachine(m)
	case event == eventReturn:
		m.run(signalPatroni + "CONT")
	case !isOff:
		cutPower(m)
	}
}

func (s *sequence) listRunning() []*clusterMachine {
	return slices.DeleteFunc(slices.Clone(s.nodes), func(m *clusterMachine) bool { return m.nspawn.Exited() })
}

// listServing leaves out the nodes that a recovery has removed.
func (s *sequence) listServing() []*clusterMachine {
	const readCA = "cat /etc/sotto-database/ca.crt"
	current := s.writer.getPrimary().run(readCA)
	return slices.DeleteFunc(s.listRunning(), func(m *clusterMachine) bool { return m.run(readCA) != current })
}

func (s *sequence) findNode(name string) *clusterMachine {
	i := slices.IndexFunc(s.listRunning(), func(m *clusterMachine) bool { return m.name == name })
	if i < 0 {
		s.t.Fatalf("the remedy is for node %s, which is off", name)
	}
	return s.listRunning()[i]
}

// followStatus acts as an operator who cannot start any machine, until writes are acknowledged and Patroni's
// leader key has had time to expire. A remedy is due once the status has named it for a while.
func (s *sequence) followStatus() {
	const patience, leaderLifetime = 35 * time.Second, 25 * time.Second
	var remedy string
	for began, since := time.Now(), time.Now(); ; {
		before := s.writer.countAcknowledged()
		if <-time.After(3 * time.Second); s.writer.countAcknowledged() > before {
			if since = time.Now(); time.Since(began) > leaderLifetime {
				return
			}
			continue
		}
		if time.Since(began) > 4*must.Timeout {
			s.t.Fatalf("the cluster does not serve, and the status says: %s", remedy)
		}
		if next := s.readRemedy(); next != remedy {
			s.t.Logf("after %.0f s, the status says: %s", time.Since(began).Seconds(), next)
			remedy, since = next, time.Now()
		}
		if match := remedyCommand.FindStringSubmatch(remedy); match != nil && time.Since(since) > patience {
			s.runRemedy(s.findNode(match[2]), match[1])
			since = time.Now()
		}
	}
}

// readRemedy returns the first finding about the database with a command, or else all of them.
func (s *sequence) readRemedy() (findings string) {
	m := s.listRunning()[0]
	var status admin.ClusterStatus
	if out, err := m.try(m.program + " ctl --json cluster status"); err != nil || json.Unmarshal([]byte(out), &status) != nil {
		return out
	}
	for _, f := range status.SinglePoints {
		if f.Kind != "database" {
			continue
		}
		if findings += f.Found + ": " + f.Remedy + ". "; remedyCommand.MatchString(f.Remedy) {
			return f.Found + ": " + f.Remedy
		}
	}
	return findings
}

var (
	completedCommand = regexp.MustCompile("and then run `([^`]+)`")
	otherNode        = regexp.MustCompile(`is on node (\S+): run this command there`)
	unreadableCopy   = regexp.MustCompile(`on node (\S+) cannot be read`)
	repairElsewhere  = regexp.MustCompile("on node (\\S+) [^:]*: run `([^`]+)` there")
)

// runRemedy runs a command as printed, and then does what its refusals say.
func (s *sequence) runRemedy(m *clusterMachine, command string) {
	runLogged := func(m *clusterMachine, command string) (string, error) {
		began := time.Now()
		out, err := m.tryWithin(3*must.Timeout, command)
		s.t.Logf("%s on %s took %.0f s:\n%s", command, m.name, time.Since(began).Seconds(), out)
		if time.Since(began) > 2*time.Minute {
			s.t.Error("the remedy has taken more than two minutes")
		}
		return out, err
	}
	for range 8 {
		out, err := runLogged(m, command)
		switch {
		case err == nil && strings.Contains(command, "setup recover") && !strings.HasSuffix(command, "--yes"):
			s.t.Fatal("the recovery has not asked")
		case err == nil, strings.Contains(out, "still has a primary"):
			return
		case strings.Contains(out, "confirm with --yes"):
			s.plans, command = s.plans+out, command+" --yes"
			s.reachable = s.writer.countHeld(s.listRunning())
		case completedCommand.MatchString(out):
			command = completedCommand.FindStringSubmatch(out)[1]
		case otherNode.MatchString(out):
			m = s.findNode(otherNode.FindStringSubmatch(out)[1])
		case unreadableCopy.MatchString(out):
			m = s.findNode(unreadableCopy.FindStringSubmatch(out)[1])
		case repairElsewhere.MatchString(out):
			match := repairElsewhere.FindStringSubmatch(out)
			must.Get(runLogged(s.findNode(match[1]), match[2]))(s.t)
		default:
			s.t.Fatal("the remedy has failed")
		}
	}
	s.t.Fatal("the refusals do not end")
}
