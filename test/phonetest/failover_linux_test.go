package phonetest

import (
	"cmp"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

func TestMain(m *testing.M) { storetest.Main(m) }

func formatSharedConfig(name, database string) string {
	return fmt.Sprintf("name = %q\ndatabase = %q\nsecret_key = %q\n", name, database, strings.Repeat("test-key", 6))
}

// awaitEcho waits until the meeting's only telephone is a session other than previous, and echoes the
// host's tone, which takes audio in both directions.
func awaitEcho(t *testing.T, host *siptest.Host, previous wire.Participant) wire.Participant {
	t.Helper()
	caller := awaitNewSession(t, host, previous)
	host.Heard(caller.ID).AwaitTones(t, hostTone, nil)
	return caller
}

func awaitNewSession(t *testing.T, host *siptest.Host, previous wire.Participant) wire.Participant {
	t.Helper()
	var phones []wire.Participant
	must.WaitFor(t, "a new session of the telephone", func() bool {
		phones = slices.DeleteFunc(host.Roster(), func(p wire.Participant) bool { return !p.Telephone })
		return slices.ContainsFunc(phones, func(p wire.Participant) bool { return p.ID != previous.ID && len(p.Tracks) == 1 })
	})
	if len(phones) != 1 || phones[0].Name != cmp.Or(previous.Name, phones[0].Name) {
		t.Fatalf("the roster has %+v in place of %+v", phones, previous)
	}
	return phones[0]
}

// checkOnlyCDR waits for the CDR of a room's only call.
func checkOnlyCDR(t *testing.T, a *siptest.Appliance, room, reason string, resumptions int) store.CDR {
	t.Helper()
	c := awaitCDR(t, a, room, nil)
	all := slices.DeleteFunc(listCDRs(t, a), func(c store.CDR) bool { return c.Room != room })
	if len(all) != 1 || c.Reason != reason || c.Resumptions != resumptions || c.Status != 200 || c.EndedAt.Before(c.AnsweredAt) {
		t.Fatalf("want one CDR with the reason %q and %d resumptions, got %+v", reason, resumptions, all)
	}
	return c
}

// awaitCheckpoint gives the gateway time to save the latest change of a call.
func awaitCheckpoint() { <-time.After(1500 * time.Millisecond) }

// A11, AV1: a call moves to the gateway that shares the database, past the waiting room and the lock.
func TestCallMovesToAnotherGateway(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := siptest.StartWithoutGateway(t)
	database := "postgres:///?" + strings.Join(strings.Fields(storetest.Postgres.Fresh(t)), "&")
	t.Setenv("SSL_CERT_FILE", a.Certificate.CertFile) // the second gateway is the TLS client of the phone
	a.AddGateway(t, formatSharedConfig("second", database))
	for _, tt := range []struct {
		name   string
		phone  siptest.PhoneConfig
		signal syscall.Signal
	}{
		{"killed", siptest.PhoneConfig{}, syscall.SIGKILL},
		{"killed with TCP", siptest.PhoneConfig{Transport: "tcp", Codec: "PCMA"}, syscall.SIGKILL},
		{"killed with SDES", siptest.PhoneConfig{Transport: "tls", Encryption: "srtp-mand", Certificate: a.Certificate}, syscall.SIGKILL},
		{"terminated", siptest.PhoneConfig{Codec: "G722"}, syscall.SIGTERM},
		{"paused", siptest.PhoneConfig{}, syscall.SIGSTOP},
	} {
		t.Run(tt.name, func(t *testing.T) {
			first := a.AddGateway(t, formatSharedConfig("first", database))
			m := a.NewMeeting(t)
			host := a.JoinAsHost(t, m, "")
			must.Succeed(t, host.SetDoor(t.Context(), wire.Door{Lobby: true}))
			tt.phone.Echo = true
			phone, address := siptest.StartPhone(t, tt.phone), first.SIP
			if tt.phone.Transport == "tls" {
				address = first.SIPTLS
			}
			phone.Call(t, "sip:"+m.Code+"@"+address+";transport="+cmp.Or(tt.phone.Transport, "udp"))
			must.Succeed(t, host.Admit(t.Context(), host.AwaitKnock(t).Knock))
			caller := awaitEcho(t, host, wire.Participant{})
			must.Succeed(t, host.SetDoor(t.Context(), wire.Door{Lobby: true, Locked: true}))
			before := awaitLiveCall(t, a, "meeting")
			awaitCheckpoint()

			must.Succeed(t, first.Signal(tt.signal))
			failedAt := time.Now()
			caller = awaitEcho(t, host, caller)
			t.Logf("audio was confirmed %v after the signal", time.Since(failedAt).Round(time.Millisecond))
			must.WaitFor(t, "the join to be marked as resumed", func() bool { return host.Resumptions.Load() > 0 })
			if tt.signal == syscall.SIGSTOP { // the former owner must neither hang up nor write a CDR
				must.Succeed(t, first.Signal(syscall.SIGCONT))
				first.AwaitOutput(t, "moved to another gateway")
				host.Heard(caller.ID).AwaitTones(t, hostTone, nil)
			}
			hungUpAt := time.Now().Truncate(time.Millisecond)
			phone.Command(t, "hangup", "")
			host.AwaitTelephones(t, 0)
			c := checkOnlyCDR(t, a, m.Room, "hung up", 1)
			if c.ID != before.ID || c.Gateway != "second" || c.From != callerNumber || c.Media.SRTP != before.Media.SRTP ||
				c.Media.Codec != before.Media.Codec || c.AnsweredAt.Sub(before.AnsweredAt).Abs() > time.Millisecond || c.EndedAt.Before(hungUpAt) {
				t.Errorf("the call\n%+v\nleft the CDR\n%+v", before, c)
			}
		})
	}
}

// A11: the next process of a single gateway resumes its calls, or ends them.
func TestRestartedGatewayResumesCalls(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := siptest.StartWithoutGateway(t)
	run := func(name string, test func(*testing.T, *siptest.Gateway, siptest.Meeting, *siptest.Host)) {
		t.Run(name, func(t *testing.T) {
			m := a.NewMeeting(t)
			gateway := a.AddGateway(t, "")
			m.URI = "sip:" + m.Code + "@" + gateway.SIP
			test(t, gateway, m, a.JoinAsHost(t, m, client.E2EEPreferred))
		})
	}
	run("muted", func(t *testing.T, gateway *siptest.Gateway, m siptest.Meeting, host *siptest.Host) {
		phone := siptest.StartPhone(t, siptest.PhoneConfig{Echo: true})
		phone.Call(t, m.URI)
		caller := awaitEcho(t, host, wire.Participant{})
		phone.Press(t, "*6")
		host.AwaitParticipant(t, caller.ID, "the caller to be muted", func(p wire.Participant) bool { return p.Tracks[0].Muted })
		awaitCheckpoint()
		gateway.Kill()
		gateway.Start(t)
		muted := awaitNewSession(t, host, caller)
		if !muted.Tracks[0].Muted {
			t.Error("the caller is no longer muted")
		}
		phone.Press(t, "*6")
		awaitEcho(t, host, caller)
		must.Succeed(t, gateway.Signal(syscall.SIGUSR1))
		must.Succeed(t, gateway.AwaitExit(t))
		gateway.Start(t)
		awaitEcho(t, host, muted)
		phone.Command(t, "hangup", "")
		checkOnlyCDR(t, a, m.Room, "hung up", 2)
	})
	run("after the host PIN", func(t *testing.T, gateway *siptest.Gateway, m siptest.Meeting, host *siptest.Host) {
		phone := siptest.StartPhone(t, siptest.PhoneConfig{Echo: true})
		phone.Call(t, m.URI)
		caller := awaitEcho(t, host, wire.Participant{})
		phone.Press(t, "*0"+createPIN(t, a, m)+"#")
		gateway.AwaitOutput(t, "host PIN accepted")
		awaitCheckpoint()
		gateway.Kill()
		gateway.Start(t)
		awaitEcho(t, host, caller)
		phone.Press(t, "*5")
		host.AwaitParticipant(t, host.Participant(), "a muted host", func(p wire.Participant) bool { return p.Tracks[0].Muted })
	})
	run("during post-dial digits", func(t *testing.T, gateway *siptest.Gateway, _ siptest.Meeting, host *siptest.Host) {
		phone := siptest.StartPhone(t, siptest.PhoneConfig{User: "room", Echo: true})
		setPolicy(t, a, "sipDomains=127.0.0.1", "sipNetworks=127.0.0.1")
		awaitDialOut(t, a)
		call := ringPhone(t, host, "room@"+phone.Address+",,,,,,,,,,1", phone)
		phone.Command(t, "accept", "")
		expectCall(t, host, call, wire.CallAnswered)
		awaitCheckpoint()
		gateway.Kill()
		gateway.Start(t)
		awaitEcho(t, host, wire.Participant{})
	})
	run("at the code prompt", func(t *testing.T, gateway *siptest.Gateway, m siptest.Meeting, host *siptest.Host) {
		putTrunk(t, a, store.Trunk{Name: "pbx", Networks: phoneNetworks})
		phone := siptest.StartPhone(t, siptest.PhoneConfig{Echo: true})
		phone.Call(t, "sip:meeting@"+gateway.SIP)
		awaitCheckpoint()
		gateway.Kill()
		gateway.Start(t)
		awaitLiveCall(t, a, "keypad")
		phone.Press(t, m.Code)
		awaitEcho(t, host, wire.Participant{})
	})
	run("dial-out through a carrier", func(t *testing.T, gateway *siptest.Gateway, m siptest.Meeting, host *siptest.Host) {
		carrier := siptest.StartCarrier(t, siptest.CarrierConfig{Password: password})
		putTrunk(t, a, store.Trunk{Name: "carrier", Address: carrier.Address, Username: "sotto", Password: password, CallerID: dialInNumber})
		allowDialOut(t, a, "carrier")
		phone := siptest.StartPhone(t, siptest.PhoneConfig{Domain: carrier.Address, Register: true, AutoAnswer: true, Echo: true})
		must.Succeed(t, client.EncryptionOf(host.Client).SetPolicy(t.Context(), wire.EncryptionRequired, false))
		host.Dial(t, callerNumber)
		caller := awaitEcho(t, host, wire.Participant{})
		awaitCheckpoint()
		gateway.Kill()
		gateway.Start(t)
		awaitEcho(t, host, caller)
		must.Succeed(t, client.EndMeeting(t.Context(), host.Client))
		phone.AwaitEvent(t, "CALL_CLOSED")
		if c := checkOnlyCDR(t, a, m.Room, "meeting ended", 1); c.Direction != store.Outbound || c.Trunk != "carrier" || !c.Encrypted {
			t.Errorf("CDR: %+v", c)
		}
	})
	run("hung up meanwhile", func(t *testing.T, gateway *siptest.Gateway, m siptest.Meeting, host *siptest.Host) {
		phone := siptest.StartPhone(t, siptest.PhoneConfig{Echo: true})
		phone.Call(t, m.URI)
		awaitEcho(t, host, wire.Participant{})
		awaitCheckpoint()
		gateway.Kill()
		killedAt := time.Now()
		phone.Command(t, "hangup", "")
		phone.AwaitEvent(t, "CALL_CLOSED")
		gateway.Start(t)
		if c := checkOnlyCDR(t, a, m.Room, "gateway lost", 0); c.EndedAt.After(killedAt) || c.BillSeconds == 0 {
			t.Errorf("the gateway was killed at %v: %+v", killedAt, c)
		}
	})
	// baresip does not repeat its DTLS handshake within a call.
	run("re-INVITE fails", func(t *testing.T, gateway *siptest.Gateway, m siptest.Meeting, host *siptest.Host) {
		phone := siptest.StartPhone(t, siptest.PhoneConfig{Echo: true, Encryption: "dtls_srtp"})
		phone.Call(t, m.URI)
		awaitEcho(t, host, wire.Participant{})
		awaitCheckpoint()
		gateway.Kill()
		gateway.Start(t)
		phone.AwaitEvent(t, "CALL_CLOSED")
		checkOnlyCDR(t, a, m.Room, "gateway lost", 0)
	})
	run("removed meanwhile", func(t *testing.T, gateway *siptest.Gateway, m siptest.Meeting, host *siptest.Host) {
		phone := siptest.StartPhone(t, siptest.PhoneConfig{Echo: true})
		phone.Call(t, m.URI)
		caller := awaitEcho(t, host, wire.Participant{})
		awaitCheckpoint()
		gateway.Kill()
		must.Succeed(t, host.Moderate(t.Context(), wire.ActionRemove, caller.ID))
		gateway.Start(t)
		phone.AwaitEvent(t, "CALL_CLOSED")
		checkOnlyCDR(t, a, m.Room, "meeting ended", 1)
	})
}

func TestCallSurvivesInPlaceUpgrade(t *testing.T) {
	a := startAppliance(t, "")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	phone := siptest.StartPhone(t, siptest.PhoneConfig{Echo: true})
	phone.Call(t, m.URI)
	caller := awaitEcho(t, host, wire.Participant{})
	must.Get(a.Ctl(must.Context(t), "node", "upgrade"))(t)
	awaitEcho(t, host, caller)
	phone.Command(t, "hangup", "")
	checkOnlyCDR(t, a, m.Room, "hung up", 1)
}

// startCluster starts three nodes, and returns a meeting with its host.
func startCluster(t *testing.T, configure func(*lab.Lab)) (*lab.Lab, siptest.Meeting, *siptest.Host) {
	t.Helper()
	suite.Require(t, suite.SIP)
	storetest.Need(t)
	cluster := lab.Start(t, lab.Config{Cluster: true, Nodes: 3, Manual: true})
	configure(cluster)
	must.Succeed(t, cluster.Form(must.Context(t)))
	owner, err := cluster.OwnerToken()
	must.Succeed(t, err)
	front := siptest.Connect(t, siptest.Server{URL: cluster.URL, OwnerToken: owner})
	m := front.NewMeeting(t)
	return cluster, m, front.JoinAsHost(t, m, "")
}

func awaitClusterCDR(t *testing.T, nodes []*lab.Node) store.CDR {
	t.Helper()
	var reply struct{ CDRs []store.CDR }
	must.WaitFor(t, "a CDR", func() bool {
		return slices.ContainsFunc(nodes, func(n *lab.Node) bool {
			return n.Admin(t.Context(), http.MethodGet, "/sip/cdrs", nil, &reply) == nil && len(reply.CDRs) > 0
		})
	})
	if len(reply.CDRs) != 1 || reply.CDRs[0].Reason != "hung up" {
		t.Fatalf("CDRs: %+v", reply.CDRs)
	}
	return reply.CDRs[0]
}

// A11, AV1: a call survives the loss of the machine that has both its gateway and its meeting.
func TestCallSurvivesLossOfMachine(t *testing.T) {
	addresses := map[*lab.Node]string{}
	cluster, m, host := startCluster(t, func(cluster *lab.Lab) {
		database, err := cluster.Database.Create(t.Context(), "sip")
		must.Succeed(t, err)
		for _, n := range cluster.Nodes {
			addresses[n] = fmt.Sprint("127.0.0.1:", siptest.FreePort(t))
			must.Succeed(t, n.Configure(fmt.Sprintf("[sip]\nenabled = true\nlisten = %q\ntls_listen = \"\"\n", addresses[n])+formatSharedConfig(n.Name, database)))
		}
	})
	for _, n := range cluster.Nodes {
		must.WaitFor(t, "the gateway of "+n.Name, func() bool { return strings.Contains(n.Log(), "connected to the appliance") })
		siptest.AllowPlaintext(t, n)
	}
	owner, err := cluster.FindOwner(t.Context(), m.Room)
	must.Succeed(t, err)
	phone := siptest.StartPhone(t, siptest.PhoneConfig{Echo: true})
	phone.Call(t, "sip:"+m.Code+"@"+addresses[owner])
	caller := awaitEcho(t, host, wire.Participant{})
	awaitCheckpoint()

	must.Succeed(t, owner.WaitUntilProtected(t.Context(), 1))
	gateway := findGatewayProcess(t, owner.PID())
	must.Succeed(t, syscall.Kill(gateway, syscall.SIGSTOP)) // or it would notice the loss of its node, and hand over
	must.Succeed(t, owner.Kill())
	_ = syscall.Kill(gateway, syscall.SIGKILL) // Kill may have ended it
	awaitEcho(t, host, caller)
	phone.Command(t, "hangup", "")
	if c := awaitClusterCDR(t, cluster.Others(owner)); c.Resumptions != 1 || c.Gateway == owner.Name {
		t.Errorf("CDR: %+v", c)
	}
}

// findGatewayProcess returns the ID of the child gateway of a server process.
func findGatewayProcess(t *testing.T, server int) int {
	t.Helper()
	lists, err := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", server))
	must.Succeed(t, err)
	for _, list := range lists {
		children, _ := os.ReadFile(list) // the thread may have ended
		for _, child := range strings.Fields(string(children)) {
			if command, _ := os.ReadFile("/proc/" + child + "/cmdline"); strings.Contains(string(command), "\x00sip\x00child\x00") {
				pid, err := strconv.Atoi(child)
				must.Succeed(t, err)
				return pid
			}
		}
	}
	t.Fatal("the server has no gateway process")
	return 0
}
