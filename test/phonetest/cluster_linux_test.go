package phonetest

import (
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/storetest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// A caller in an encrypted meeting keeps its session when the meeting's node is killed.
// Row AV1.
func TestCallSurvivesFailover(t *testing.T) {
	suite.Require(t, suite.SIP)
	storetest.Need(t)
	ctx := t.Context()
	cluster := lab.Start(t, lab.Config{Cluster: true, Nodes: 3})
	server := siptest.Server{
		URL: cluster.URL, CAFile: cluster.CertFile, OwnerToken: must.Get(cluster.OwnerToken())(t), GatewayToken: must.Get(cluster.Nodes[0].Ctl(ctx, "sip", "token"))(t),
	}
	a := siptest.StartGateway(t, server)
	siptest.AllowPlaintext(t, cluster.Nodes[0])

	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, client.E2EEPreferred)
	encryption := client.EncryptionOf(host.Client)
	must.Succeed(t, encryption.SetPolicy(ctx, wire.EncryptionRequired, false))
	phone := siptest.StartPhone(t, siptest.PhoneConfig{})
	phone.Call(t, m.URI)
	must.Succeed(t, client.AdmitTelephones(ctx, host.Client, host.AwaitKnock(t).Knock))
	before := checkTwoWayAudio(t, host, phone.Heard())
	for _, node := range cluster.Nodes { // The gateway is connected to only one of them
		checkContains(t, must.Get(node.Ctl(ctx, "sip", "trace", awaitLiveCall(t, &siptest.Appliance{Node: node}, "meeting").ID))(t), "ACK sip:")
	}

	owner, err := cluster.FindOwner(ctx, m.Room)
	must.Succeed(t, err)
	must.Succeed(t, owner.WaitUntilProtected(ctx, 1))
	must.Succeed(t, owner.Kill())
	if after := checkTwoWayAudio(t, host, phone.Heard()); after.ID != before.ID {
		t.Error("the caller has left and joined again")
	}
	phone.Press(t, "*9")
	host.AwaitParticipant(t, before.ID, "the hand", func(p wire.Participant) bool { return p.Hand != 0 })
	if status := encryption.Status(); status.Mode != client.EncryptionActive || len(status.Members) != 2 {
		t.Errorf("encryption: %+v", status)
	}
}
