package phonetest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/sfu/record"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const handshakesMetric = "sotto_sfu_transport_handshakes_done_total"

func checkHandshakes(t *testing.T, a *siptest.Appliance, want float64) {
	t.Helper()
	if got := a.Metric(t, handshakesMetric); got != want {
		t.Errorf("%v DTLS handshakes, want %v", got, want)
	}
}

func joinEncrypted(t *testing.T, a *siptest.Appliance) (siptest.Meeting, *siptest.Host) {
	t.Helper()
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, client.E2EEPreferred)
	must.Succeed(t, client.EncryptionOf(host.Client).SetPolicy(t.Context(), wire.EncryptionRequired, false))
	return m, host
}

// N15: the callers of a meeting share one association with the node, and remain separate participants.
func TestCallersShareOneTransport(t *testing.T) {
	suite.Require(t, suite.SIP)
	a, ctx := startAppliance(t, "[recording]\nenabled = true\n"), t.Context()
	siptest.AddTalkerTrunk(t, a.Node)
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	must.Succeed(t, host.StartRecording(ctx))
	first, second := host.DialTalker(t, a, m), host.DialTalker(t, a, m)
	host.AwaitTalkers(t, first, second)

	must.Succeed(t, host.StopRecording(ctx))
	must.WaitFor(t, "a recorded track of each participant", func() bool {
		var manifest record.Manifest
		_ = filepath.WalkDir(a.DataDir, func(path string, _ os.DirEntry, _ error) error {
			if filepath.Base(path) != "manifest.json" {
				return nil
			}
			text, _ := os.ReadFile(path)
			return json.Unmarshal(text, &manifest)
		})
		isRecorded := func(id string) bool {
			return slices.ContainsFunc(manifest.Tracks, func(e *record.TrackEntry) bool { return e.Participant == id && len(e.Files) > 0 })
		}
		return isRecorded(first.ID) && isRecorded(second.ID)
	})

	must.Succeed(t, host.OpenBreakouts(ctx, 0, wire.BreakoutPlan{Name: "One", Participants: []string{second.ID}}))
	second.Heard().AwaitTones(t, nil, []int{siptest.HostTone, siptest.PhoneTone})
	first.Heard().AwaitTones(t, hostTone, phoneTone)
	must.Succeed(t, host.GoTo(ctx, "b1"))
	host.AwaitTalkers(t, second)
	first.Heard().AwaitTones(t, nil, hostTone)
	must.Succeed(t, host.CloseBreakouts(ctx, 0))
	host.AwaitTalkers(t, first, second)

	// The gateway still sends a muted caller's packet a second, which the node drops.
	must.Succeed(t, host.MuteOther(ctx, first.ID, ""), host.Mute(ctx, host.Local(wire.Microphone), true))
	must.WaitFor(t, "the second caller as the active speaker", func() bool { return host.Speaker.Load() == second.ID })
	must.Succeed(t, host.Mute(ctx, host.Local(wire.Microphone), false))
	dropped := a.Metric(t, "sotto_sfu_forward_muted_total")
	host.AwaitTalkers(t, second)
	must.WaitFor(t, "a dropped packet", func() bool { return a.Metric(t, "sotto_sfu_forward_muted_total") > dropped })

	must.Succeed(t, host.Remove(ctx, first.ID)) // it opened the transport
	third := host.DialTalker(t, a, m)
	host.AwaitTalkers(t, second, third)
	checkHandshakes(t, a, 2) // the other is the host's

	must.Succeed(t, host.Remove(ctx, second.ID), host.Remove(ctx, third.ID))
	must.WaitFor(t, "the end of the transport", func() bool { return a.Metric(t, "sotto_sfu_transport_closed_total") == 1 })
	host.AwaitTalkers(t, host.DialTalker(t, a, m))
}

// Each gateway has its own transport, which takes the calls of a failed gateway.
func TestResumedCallsShareOneTransport(t *testing.T) {
	suite.Require(t, suite.SIP)
	a := siptest.StartWithoutGateway(t)
	database := "postgres:///?" + strings.Join(strings.Fields(storetest.Postgres.Fresh(t)), "&")
	failing, surviving := a.AddGateway(t, formatSharedConfig("first", database)), a.AddGateway(t, formatSharedConfig("second", database))
	m, host := joinEncrypted(t, a)
	for i, gateway := range []*siptest.Gateway{failing, failing, surviving} {
		siptest.StartPhone(t, siptest.PhoneConfig{}).Call(t, "sip:"+m.Code+"@"+gateway.SIP)
		must.Succeed(t, client.AdmitTelephones(t.Context(), host.Client, host.AwaitKnock(t).Knock))
		host.AwaitTelephones(t, i+1)
	}
	checkCallers := func() {
		t.Helper()
		for _, caller := range host.AwaitTelephones(t, 3) {
			host.Heard(caller.ID).AwaitTones(t, phoneTone, nil)
		}
		checkHandshakes(t, a, 3)
	}
	checkCallers()
	awaitCheckpoint()
	must.Succeed(t, failing.Signal(syscall.SIGKILL))
	must.WaitFor(t, "two resumed calls", func() bool { return host.Resumptions.Load() == 2 })
	checkCallers()
}

// A shared transport moves to the standby of the meeting's owner, or of the edge that has it. A new owner
// finds it on the edge.
func TestSharedTransportSurvivesFailover(t *testing.T) {
	suite.Require(t, suite.SIP)
	storetest.Need(t)
	const cascading = "cluster.cascade_threshold = 1"
	for role, config := range map[string]string{"owner": "", "edge": cascading, "cascade owner": cascading} {
		t.Run(role, func(t *testing.T) {
			ctx, cluster := t.Context(), lab.Start(t, lab.Config{Cluster: true, Nodes: 3, TOML: config})
			a := siptest.StartGateway(t, siptest.Server{
				URL: cluster.URL, CAFile: cluster.CertFile, OwnerToken: must.Get(cluster.OwnerToken())(t), GatewayToken: must.Get(cluster.Nodes[0].Ctl(ctx, "sip", "token"))(t),
			})
			siptest.AddTalkerTrunk(t, cluster.Nodes[0])
			m, host := joinEncrypted(t, a)
			opener, second, third := host.DialTalker(t, a, m), host.DialTalker(t, a, m), host.DialTalker(t, a, m)
			must.Succeed(t, host.Remove(ctx, opener.ID))
			host.AwaitTalkers(t, second, third)
			if count := must.Get(cluster.SumMetric(ctx, handshakesMetric))(t); count != 2 {
				t.Fatalf("%v DTLS handshakes, want 2", count)
			}

			failing := must.Get(cluster.FindOwner(ctx, m.Room))(t)
			for _, node := range cluster.Others(failing) {
				if role == "edge" && must.Get(node.Metrics(ctx))(t)[handshakesMetric] > 0 {
					failing = node
				}
			}
			if role != "edge" {
				must.Succeed(t, failing.WaitUntilProtected(ctx, 1))
			} else {
				must.WaitFor(t, "the edge's standby", func() bool { return must.Get(failing.Metrics(ctx))(t)["sotto_cluster_protected_edges"] == 1 })
			}
			must.Succeed(t, failing.Kill())
			before := must.Get(cluster.SumMetric(ctx, handshakesMetric))(t)
			host.AwaitTalkers(t, second, third)
			must.Succeed(t, host.Remove(ctx, second.ID))
			must.WaitFor(t, "the gateway's link", func() bool {
				status, _ := cluster.Others(failing)[0].Ctl(ctx, "sip", "status")
				return strings.Contains(status, a.SIP)
			})
			host.AwaitTalkers(t, third, host.DialTalker(t, a, m))
			if count := must.Get(cluster.SumMetric(ctx, handshakesMetric))(t); count != before {
				t.Errorf("%v DTLS handshakes after the failover", count-before)
			}
		})
	}
}
