package captionertest

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/control/tlscert"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/secretscan"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// Requirement P4.
func TestConnectorCaptionsOnlyWithConsent(t *testing.T) {
	t.Parallel()
	a := siptest.StartWithServices(t, withChild)
	m := a.NewMeeting(t)
	ann := joinMeeting(t, a.URL, m, "Ann")
	recognizer := approveRecognizer(t, a.Node)
	checkRefused := func() {
		t.Helper()
		if err := ann.StartCaptioner(t.Context(), "en"); err == nil || !strings.Contains(err.Error(), "no approved captions connector") {
			t.Fatalf("a start without consent: %v", err)
		}
	}
	checkRefused()
	approveConnector(t, a.Node, datadir.Captions(a.DataDir))
	ann.startCaptions()
	ann.checkCaptioned(openWindow, true)

	needles := secretscan.New(map[string][]byte{"text": []byte(recognizer.Marker), "API key": []byte(recognizer.APIKey), "room": []byte(m.Room)})
	found := needles.SearchMemory(t, a.PID())
	if needles.Search([]byte(a.Log()), found); len(found) != 1 || !found["room"] || needles.SearchFiles(t, a.DataDir)["text"] {
		t.Errorf("the appliance has %v in memory, or the text in a file", found)
	}

	appliancelab.RunKMS(t, a.DataDir, "consent", "captions", "off", appliancelab.OfficerFlags(t, a.DataDir)[0])
	ann.awaitNoConnector()
	checkRefused()
	must.WaitFor(t, "an epoch without the connector", func() bool { return len(client.EncryptionOf(ann.Client).Status().Members) == 1 })
}

func TestSlowOrFailingRecognizer(t *testing.T) {
	suite.Require(t, suite.Services)
	t.Parallel()
	a, recognizer := startApproved(t)
	m := a.NewMeeting(t)
	ann := joinMeeting(t, a.URL, m, "Ann")
	ann.startCaptions()
	ann.checkCaptioned(openWindow, true)

	recognizer.Hold.Lock()
	release := sync.OnceFunc(recognizer.Hold.Unlock)
	defer release()
	ann.say(reviewBudget)
	ann.awaitRecognizer(wire.RecognizerSlow)
	// A new epoch and audio need nothing of the recognizer.
	listener := a.JoinAsHost(t, m, client.E2EEPreferred)
	talker := a.JoinAsHost(t, m, client.E2EEPreferred)
	listener.Heard(talker.Participant()).AwaitTones(t, []int{siptest.HostTone}, nil)
	must.Succeed(t, listener.Leave(t.Context()), talker.Leave(t.Context()))

	recognizer.Failing.Store(true)
	release()
	ann.awaitRecognizer(wire.RecognizerUnavailable)
	awaitDoctor(t, a.Node, "the recognizer answered with the status 500")
	must.WaitFor(t, "the metrics", func() bool {
		return a.Metric(t, "sotto_captions_request_failures_total") > 0 && a.Metric(t, "sotto_captions_dropped_passages_total") > 0
	})
	if strings.Contains(a.Log(), recognizer.Marker) {
		t.Error("the log quotes the recognizer")
	}
	recognizer.Failing.Store(false)
	ann.awaitRecognizer("")
	ann.checkCaptioned(closeSchedule, true)
}

func TestSpeakersAndCallersAreCaptionedApart(t *testing.T) {
	suite.Require(t, suite.Services)
	t.Parallel()
	a, _ := startApproved(t)
	a.SIP = a.AddGateway(t, "").SIP
	m := a.NewMeeting(t)
	ann, ben := joinMeeting(t, a.URL, m, "Ann"), joinMeeting(t, a.URL, m, "Ben")
	must.Succeed(t, client.EncryptionOf(ann.Client).SetPolicy(t.Context(), wire.EncryptionRequired, false))
	must.WaitFor(t, "the new group", func() bool { return client.EncryptionOf(ben.Client).Status().Level == client.E2EERequired })
	ann.startCaptions()
	var both sync.WaitGroup
	both.Go(func() { ann.checkCaptioned(openWindow, true) })
	both.Go(func() { ben.checkCaptioned(closeSchedule, true) })
	both.Wait()
	must.Succeed(t, ann.Leave(t.Context())) // the connector outlives its host

	siptest.StartPhone(t, siptest.PhoneConfig{Echo: true}).Call(t, m.URI)
	must.WaitFor(t, "the caller's knock", func() bool { return len(ben.Waiting()) == 1 })
	must.Succeed(t, client.AdmitTelephones(t.Context(), ben.Client, ben.Waiting()[0].Knock))
	isCaller := func(p wire.Participant) bool { return p.Telephone }
	must.WaitFor(t, "the caller", func() bool { return slices.ContainsFunc(ben.Roster(), isCaller) })
	roster := ben.Roster()
	ben.sayUntilCaptioned(reviewBudget, roster[slices.IndexFunc(roster, isCaller)].ID)
}

func TestTextOfEncryptedSpeechIsNotSentInFallback(t *testing.T) {
	suite.Require(t, suite.Services)
	t.Parallel()
	a, recognizer := startApproved(t)
	ann := joinMeeting(t, a.URL, a.NewMeeting(t), "Ann")
	ann.startCaptions()
	ann.checkCaptioned(openWindow, true)
	func() {
		recognizer.Hold.Lock()
		defer recognizer.Hold.Unlock()
		before, encryption := recognizer.Passages.Load(), client.EncryptionOf(ann.Client)
		ann.say(reviewBudget)
		must.WaitFor(t, "the request", func() bool { return recognizer.Passages.Load() > before })
		must.Succeed(t, encryption.SetPolicy(t.Context(), wire.EncryptionOff, false))
		must.WaitFor(t, "plaintext", func() bool { return encryption.Status().Mode == client.EncryptionFallback })
		ann.say(closeSchedule)
	}()
	must.WaitFor(t, "a caption", func() bool { return len(ann.captions) > 0 })
	if c := <-ann.captions; strings.HasPrefix(c.Text, "review") {
		t.Errorf("%+v", c.CaptionLine)
	}
	ann.checkCaptioned(openWindow, false)
}

// Requirement P4.
func TestSeparateConnector(t *testing.T) {
	suite.Require(t, suite.Services)
	t.Parallel()
	a, dir := siptest.StartWithServices(t), lab.TempDir(t)
	config := fmt.Sprintf("kms.roots_file = %q\n[captions]\nserver_url = %q\nserver_token = %q\nserver_ca_file = %q", datadir.KMSCertificate(a.DataDir),
		a.URL, strings.TrimSpace(must.Get(a.Ctl(t.Context(), "captions", "token"))(t)), tlscert.CertFile(datadir.TLS(a.DataDir)))
	connector := lab.StartProcess(t, nil, lab.Command(t, "captions", "--config", lab.WriteFile(t, "captions.toml", config), "--data", dir))
	awaitDoctor(t, a.Node, "sotto kms approve captions")
	approveConnector(t, a.Node, dir)
	awaitDoctor(t, a.Node, "no recognizer has been approved")
	approveRecognizer(t, a.Node, "max-meetings=1")

	ann, ben := joinMeeting(t, a.URL, a.NewMeeting(t), "Ann"), joinMeeting(t, a.URL, a.NewMeeting(t), "Ben")
	must.Succeed(t, client.EncryptionOf(ann.Client).SetPolicy(t.Context(), wire.EncryptionOff, false))
	ann.startCaptions()
	ann.checkCaptioned(openWindow, false)
	for language, want := range map[string]string{"en": "can take the meeting", "de": "want one of en"} {
		if err := ben.StartCaptioner(t.Context(), language); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("a second meeting in %s: %v", language, err)
		}
	}
	must.Succeed(t, ann.Leave(t.Context()))
	connector.AwaitOutput(t, "captions ended")
	ben.startCaptions()
	ben.checkCaptioned(reviewBudget, true)

	fields := strings.Fields(appliancelab.RunKMS(t, a.DataDir, "services", "list"))
	account := fields[slices.IndexFunc(fields, func(f string) bool { return strings.HasPrefix(f, "captions-") })]
	appliancelab.RunKMS(t, a.DataDir, "services", "remove", account)
	ben.awaitNoConnector()
}

func TestCaptionsContinueAfterFailover(t *testing.T) {
	suite.Require(t, suite.Services)
	cluster := lab.Start(t, lab.Config{Nodes: 3, Cluster: true, Services: true, TOML: withChild})
	ctx := must.Context(t)
	m := siptest.Connect(t, siptest.Server{URL: cluster.URL, OwnerToken: must.Get(cluster.OwnerToken())(t)}).NewMeeting(t)
	ann := joinMeeting(t, cluster.URL, m, "Ann")
	owner := must.Get(cluster.FindOwner(ctx, m.Room))(t)
	other := cluster.Others(owner)[0]
	approveRecognizer(t, other)
	for _, n := range cluster.Others(owner) {
		approveConnector(t, other, datadir.Captions(n.DataDir))
	}
	ann.startCaptions()
	ann.startCaptions() // on the other node, which has less load
	ann.checkCaptioned(openWindow, true)
	must.WaitFor(t, "one job in the cluster", func() bool { return must.Get(cluster.SumMetric(t.Context(), "sotto_captions_meetings"))(t) == 1 })
	must.Succeed(t, owner.WaitUntilProtected(must.Context(t), 1), owner.Kill())
	ann.checkCaptioned(reviewBudget, true)
}

func TestCaptionDelay(t *testing.T) {
	suite.Require(t, suite.Timing)
	a, recognizer := startApproved(t)
	ann := joinMeeting(t, a.URL, a.NewMeeting(t), "Ann")
	ann.startCaptions()
	var delays []time.Duration
	for range 9 {
		caption := ann.sayUntilCaptioned(openWindow, ann.Participant())
		delays = append(delays, caption.at.Sub(*recognizer.AnsweredAt.Load()))
	}
	slices.Sort(delays)
	t.Logf("from the recognizer's answer to the decrypted caption: p50 %v, maximum %v of %d", delays[len(delays)/2], slices.Max(delays), len(delays))
	if delays[0] < 0 {
		t.Errorf("delays: %v", delays)
	}
}
