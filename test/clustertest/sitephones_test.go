//go:build linux

package clustertest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/store"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

const (
	phonePassword = "a-long-phone-password"
	publicNumber  = "+14155550188"
)

// phoneSite is a branch of one node with its phones and its trunk. The center has a gateway too.
type phoneSite struct {
	t              *testing.T
	cluster        *lab.Lab
	center, branch *lab.Node
	carrier        *siptest.Station
	stations       int
}

func startPhoneSite(t *testing.T, autonomyHours int, services bool) *phoneSite {
	suite.Require(t, suite.Cluster)
	needNamespaces(t)
	cluster := startCluster(t, lab.Config{
		Nodes: 2, Namespaces: true, Manual: true, Services: services, TOML: "cluster.region = 'center'",
		Node: map[int]lab.NodeConfig{1: {TOML: fmt.Sprintf("cluster.region = 'branch'\ncluster.autonomy_hours = %d", autonomyHours)}},
	})
	database := must.Get(cluster.Database.Create(must.Context(t), "sip"))(t)
	for _, n := range cluster.Nodes {
		must.Succeed(t, n.Configure(fmt.Sprintf("[sip]\nenabled = true\nname = %q\ndatabase = %q\nsecret_key = %q", n.Name, database, strings.Repeat("test-key", 6))))
	}
	must.Succeed(t, cluster.Form(must.Context(t)))
	s := &phoneSite{t: t, cluster: cluster, center: cluster.Nodes[0], branch: cluster.Nodes[1]}
	s.awaitLog(0, "connected to the appliance")
	s.carrier = s.newStation(siptest.CarrierAddress, publicNumber)
	s.ctl("sip trunks set carrier keepaliveSeconds=-1 callerId=+12125550100 address=" + s.carrier.Address + " networks=" + siptest.CarrierAddress + "/32")
	s.ctl("sip policy set region=US countries=US dailyCalls=2")
	s.ctl("sip routes set out direction=outbound number=+ trunks=carrier")
	s.ctl("sip calling set emergencyTrunks=carrier emergencyCallback=+12125550100 phonesDialOut=true callByName=true")
	return s
}

func (s *phoneSite) ctl(command string) string {
	s.t.Helper()
	return ctl(s.t, s.branch, strings.Fields(command)...)
}

func (s *phoneSite) awaitLog(offset int, text string) {
	s.t.Helper()
	must.WaitFor(s.t, text, func() bool { return strings.Contains(s.branch.Log()[offset:], text) })
}

func (s *phoneSite) newStation(host, user string) *siptest.Station {
	s.stations++
	station := siptest.NewStationIn(s.t, s.branch, host, 1500+250*s.stations)
	station.Gateway, station.User = "127.0.0.1:5060", user
	return station
}

func (s *phoneSite) addPhone(name, user string) *siptest.Station {
	must.Succeed(s.t, s.branch.Admin(must.Context(s.t), http.MethodPut, "/sip/accounts/"+name, store.Account{Password: phonePassword, User: user, RequireTLS: new(false), SRTP: store.SRTPPreferred}, nil))
	phone := s.newStation("127.0.0.1", name)
	phone.Password = phonePassword
	phone.Register()
	return phone
}

func (s *phoneSite) cutLink() {
	offset := len(s.branch.Log())
	must.Succeed(s.t, s.cluster.CutSite(s.branch))
	s.awaitLog(offset, "the last known settings apply")
}

func (s *phoneSite) restartBranch(phones ...*siptest.Station) {
	must.Succeed(s.t, s.branch.Kill())
	offset := len(s.branch.Log())
	must.Succeed(s.t, s.branch.Start(must.Context(s.t)))
	s.awaitLog(offset, "connected to the appliance")
	for _, phone := range phones {
		phone.Register()
	}
}

func (s *phoneSite) connect(from *siptest.Station, target string, to *siptest.Station) (caller, callee *siptest.StationCall) {
	s.t.Helper()
	caller, callee = from.Dial(target), to.AwaitCall().Respond(200)
	caller.Await("SIP/2.0 200")
	return caller, callee
}

func (s *phoneSite) talkAndHangUp(caller, callee *siptest.StationCall) {
	s.t.Helper()
	caller.Heard().AwaitTones(s.t, []int{callee.Tone()}, nil)
	callee.Heard().AwaitTones(s.t, []int{caller.Tone()}, nil)
	caller.Request(200, "BYE", "")
	callee.Await("BYE sip")
}

// awaitCDRs waits until the center has exactly that many answered legs to a number.
func (s *phoneSite) awaitCDRs(number string, count int) {
	s.t.Helper()
	must.Eventually(s.t, func() error {
		var reply struct{ CDRs []store.CDR }
		if err := s.center.Admin(s.t.Context(), http.MethodGet, "/sip/cdrs", nil, &reply); err != nil {
			return err
		}
		found := slices.DeleteFunc(reply.CDRs, func(c store.CDR) bool { return c.To != number || c.Status != 200 || c.Reason == "gateway lost" })
		if len(found) != count {
			return fmt.Errorf("want %d CDRs to %s, got %+v", count, number, found)
		}
		return nil
	})
}

func TestEmergencyCallAfterStartWithoutDatabase(t *testing.T) {
	s := startPhoneSite(t, 0, false)
	ordinary := s.newStation("127.0.0.77", publicNumber)
	s.ctl("sip trunks set ordinary networks=127.0.0.77/32")
	lobby := s.addPhone("lobby", "")
	s.cutLink()
	s.restartBranch(lobby)
	s.carrier.Dial("+12125550100").Await("only emergency calls")
	s.talkAndHangUp(s.connect(lobby, "911", s.carrier))
	s.talkAndHangUp(s.connect(s.carrier, "2125550100", lobby))
	s.restartBranch(lobby)
	s.talkAndHangUp(s.connect(ordinary, "2125550100", lobby))
	ordinary.Dial("2125550199").Await("only emergency calls")
	lobby.Dial(publicNumber).Await("only emergency calls")
	offset := len(s.branch.Log())
	must.Succeed(t, s.cluster.Heal())
	s.awaitLog(offset, "sip: the database is available again")
	s.awaitCDRs("911", 2)

	// The center claims a call whose gateway is cut off, and cannot resume it.
	caller, callee := s.connect(lobby, "911", s.carrier)
	s.talkAndHangUp(s.connect(lobby, publicNumber, s.carrier))
	s.awaitCDRs(publicNumber, 2)
	s.cutLink()
	must.WaitFor(t, "the center to give up", func() bool { return strings.Count(s.center.Log(), "call not resumed") == 2 })
	s.talkAndHangUp(s.connect(lobby, "112", s.carrier))
	must.Succeed(t, s.cluster.Heal())
	s.awaitCDRs("112", 2)
	s.talkAndHangUp(s.connect(lobby, publicNumber, s.carrier))
	s.talkAndHangUp(caller, callee)
}

func TestPhonesOfCutOffSite(t *testing.T) {
	s := startPhoneSite(t, 72, true)
	must.Succeed(t, lab.WaitForServices(must.Context(t), s.branch))
	token := regexp.MustCompile(`"token": *"([^"]+)`).FindStringSubmatch(s.ctl("--json directories add scim HR --via-appliance"))[1]
	sendSCIM := func(method, path, body string) string {
		_, text := appliancelab.NewClient(nil).Send(t, method, s.center.URL+"/scim/v2/Users"+path, body, "Authorization", "Bearer "+token)
		return regexp.MustCompile(`u_\w+`).FindString(text)
	}
	annID, bobID := sendSCIM(http.MethodPost, "", `{"userName":"ann@example.org"}`), sendSCIM(http.MethodPost, "", `{"userName":"bob@example.org"}`)
	s.ctl("sip extensions set 202 user=" + bobID)
	ann, bob := s.addPhone("ann", annID), s.addPhone("bob", bobID)
	caller, callee := s.connect(ann, publicNumber, s.carrier)

	s.cutLink()
	s.talkAndHangUp(s.connect(ann, "202", bob))
	s.talkAndHangUp(s.connect(bob, publicNumber, s.carrier))
	s.talkAndHangUp(caller, callee)
	must.WaitFor(t, "the CDRs on disk", func() bool {
		return len(must.Get(filepath.Glob(filepath.Join(datadir.SIP(s.branch.DataDir), "pending-cdrs", "*.cdr")))(t)) == 6
	})
	s.restartBranch(ann, bob)
	ann.Dial(publicNumber).Await("the limit of 2 outbound calls")
	s.talkAndHangUp(s.connect(s.carrier, "202", bob))
	s.talkAndHangUp(s.connect(ann, "911", s.carrier))

	sendSCIM(http.MethodDelete, "/"+annID, "")
	caller, _ = s.connect(ann, "202", bob)
	must.Succeed(t, s.cluster.Heal())
	healedAt := time.Now()
	caller.Await("BYE sip")
	t.Logf("the deleted user's call ended %v after the link's return", time.Since(healedAt))
	for number, legs := range map[string]int{publicNumber: 4, "202": 6, "911": 2} {
		s.awaitCDRs(number, legs)
	}

	s.cutLink()
	must.Succeed(t, s.branch.Stop(), os.Truncate(filepath.Join(datadir.SIP(s.branch.DataDir), "local-copy", "telephone settings"), 100))
	s.restartBranch(bob)
	s.carrier.Dial("202").Await("only emergency calls")
	s.talkAndHangUp(s.connect(bob, "911", s.carrier))
	if status := s.ctl("--json sip status"); !strings.Contains(status, "it is damaged") {
		t.Errorf("the status does not report the damaged copy: %s", status)
	}
}

// The restart leaves the gateway without a connector certificate.
func TestPhoneJoinsMeetingOfCutOffSite(t *testing.T) {
	s := startPhoneSite(t, 72, true)
	must.Succeed(t, lab.WaitForServices(must.Context(t), s.branch))
	server := siptest.Connect(t, siptest.Server{URL: s.branch.URL, OwnerToken: must.Get(s.cluster.OwnerToken())(t)})
	lobby := s.addPhone("lobby", "")
	s.cutLink()
	s.restartBranch(lobby)
	m := server.NewGuardedMeeting(t)
	host := server.JoinAsHost(t, m, client.E2EEPreferred)
	call := lobby.Dial(m.Code)
	call.Await("SIP/2.0 200")
	must.Succeed(t, client.AdmitTelephones(must.Context(t), host.Client, host.AwaitKnock(t).Knock))
	host.Heard(host.AwaitTelephones(t, 1)[0].ID).AwaitTones(t, []int{call.Tone()}, nil)
	call.Heard().AwaitTones(t, []int{siptest.HostTone}, nil)
	if status := client.EncryptionOf(host.Client).Status(); status.Mode != client.EncryptionActive {
		t.Errorf("encryption: %+v", status)
	}
}
