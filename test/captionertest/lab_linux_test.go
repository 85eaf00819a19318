package captionertest

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/speechtest"
)

const (
	withChild = "captions.connector = true"

	openWindow    = "open the window today"
	reviewBudget  = "review the budget on monday"
	closeSchedule = "close the schedule tomorrow"
)

func approveConnector(t *testing.T, n *lab.Node, dir string) {
	t.Helper()
	key := filepath.Join(dir, datadir.StreamingKey)
	must.Eventually(t, func() error {
		_, err := os.Stat(key)
		return err
	})
	appliancelab.ApproveConnector(t, n.DataDir, "captions", key, "")
}

func approveRecognizer(t *testing.T, n *lab.Node, more ...string) *speechtest.Recognizer {
	t.Helper()
	r := speechtest.StartRecognizer(t)
	for _, officer := range appliancelab.OfficerFlags(t, n.DataDir) {
		appliancelab.RunKMS(t, n.DataDir, append([]string{"settings", "set", officer, "captions", "url=" + r.URL, "api-key=" + r.APIKey}, more...)...)
	}
	return r
}

func startApproved(t *testing.T) (*siptest.Appliance, *speechtest.Recognizer) {
	t.Helper()
	a := siptest.StartWithServices(t, withChild)
	approveConnector(t, a.Node, datadir.Captions(a.DataDir))
	return a, approveRecognizer(t, a.Node)
}

func awaitDoctor(t *testing.T, n *lab.Node, text string) {
	t.Helper()
	must.Eventually(t, func() error {
		_, body, err := n.Request(t.Context(), http.MethodGet, "/admin/v1/doctor", nil)
		if err == nil && !strings.Contains(string(body), text) {
			err = fmt.Errorf("%q is not in %s", text, body)
		}
		return err
	})
}

// speaker is a host that has a microphone and reads captions.
type speaker struct {
	*client.Client
	t        *testing.T
	captions chan receivedCaption
}

type receivedCaption struct {
	*wire.CaptionLine
	at time.Time
}

func joinMeeting(t *testing.T, url string, m siptest.Meeting, name string) *speaker {
	t.Helper()
	c := must.Get(client.Join(must.Context(t), client.Config{
		URL: url, TLS: appliancelab.InsecureTLS(), Room: m.Room, HostToken: m.HostToken, Name: name, E2EE: client.E2EEPreferred, Plaintext: true,
		Publish: []client.Publication{{Source: wire.Microphone}},
	}))(t)
	s, done := &speaker{c, t, make(chan receivedCaption, 100)}, make(chan struct{})
	go func() {
		defer close(done)
		for event := range c.Events() {
			if line, ok := event.(*wire.CaptionLine); ok {
				s.captions <- receivedCaption{line, time.Now()}
			}
		}
	}()
	t.Cleanup(func() {
		_ = c.Close()
		<-done
	})
	must.Succeed(t, c.Connected(must.Context(t)), c.Captions(must.Context(t), "en"))
	return s
}

// findConnector returns the zero value if there is none.
func (s *speaker) findConnector() (connector wire.Participant) {
	for _, p := range s.Roster() {
		if p.Connector == wire.ConnectorCaptions {
			connector = p
		}
	}
	return connector
}

func (s *speaker) awaitNoConnector() {
	s.t.Helper()
	must.WaitFor(s.t, "the connector to leave", func() bool { return s.findConnector().ID == "" })
}

func (s *speaker) awaitRecognizer(state string) {
	s.t.Helper()
	must.WaitFor(s.t, "the state "+state, func() bool { return s.findConnector().Connected && s.findConnector().Recognizer == state })
}

func (s *speaker) startCaptions() {
	s.t.Helper()
	previous := s.findConnector().ID
	must.Eventually(s.t, func() error { return s.StartCaptioner(must.Context(s.t), "en") })
	must.WaitFor(s.t, "a new, certified connector", func() bool {
		id, status := s.findConnector().ID, client.EncryptionOf(s.Client).Status()
		return id != "" && id != previous && (status.Policy == wire.EncryptionOff || slices.ContainsFunc(status.Members, func(m client.GroupMember) bool {
			return m.Participant == id && m.Certification.State == client.CertificationCertified
		}))
	})
}

// say speaks in real time, and then sends nothing, as a muted microphone does.
func (s *speaker) say(sentence string) {
	s.t.Helper()
	const frame = 20 * time.Millisecond
	packets := speechtest.EncodeOpus(s.t, append(make([]int16, speechtest.SampleRate*6/10), speechtest.Synthesize(s.t, sentence)...))
	tick := time.Tick(frame)
	for _, packet := range packets {
		<-tick
		must.Succeed(s.t, s.Local(wire.Microphone).WriteFrame(packet, frame))
	}
}

// sayUntilCaptioned repeats a sentence until it is captioned as a participant's, because the
// connector may not be receiving yet, and a stalled machine cuts speech into pieces.
func (s *speaker) sayUntilCaptioned(sentence, participant string) receivedCaption {
	s.t.Helper()
	for range 6 {
		s.say(sentence)
		for timeout := time.After(5 * time.Second); timeout != nil; {
			select {
			case c := <-s.captions:
				if c.Speaker == participant && strings.HasPrefix(c.Text, sentence) {
					return c
				}
				s.t.Logf("another caption: %s: %s", c.Speaker, c.Text)
			case <-timeout:
				timeout = nil
			}
		}
	}
	s.t.Fatalf("no caption %q of %s", sentence, participant)
	return receivedCaption{}
}

func (s *speaker) checkCaptioned(sentence string, encrypted bool) {
	s.t.Helper()
	c := s.sayUntilCaptioned(sentence, s.Participant())
	if status := client.EncryptionOf(s.Client).Status(); (c.Sealed != "") != encrypted || !c.Final || len(status.AlarmCounts) > 0 {
		s.t.Errorf("%+v with %+v", c.CaptionLine, status)
	}
}
