//go:build linux

package phonetest

import (
	"strings"
	"testing"
	"time"
)

// A sender that forges its address cannot acknowledge the 200 response.
func TestNoMediaBeforeACK(t *testing.T) {
	a := startAppliance(t, "")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, "")
	s := a.NewScript(t, m.Code, "udp")
	s.Expect(t, 200, "INVITE", s.SDP("sendrecv"))
	for range 2 { // 1.5 s
		if repeated := s.Read(t); repeated.Status != 200 {
			t.Fatalf("got %q, want a retransmission of the 200 response", repeated.StartLine)
		}
	}
	if samples := len(s.Heard()().Samples); samples > 0 {
		t.Errorf("received %d samples before the ACK", samples)
	}
	host.AwaitTelephones(t, 0)
	s.Ack(t, "")
	host.AwaitTelephones(t, 1)
	s.Heard().AwaitTones(t, hostTone, nil)
}

func TestRefusalsWithAValidCodeAreRecordedAtALimitedRate(t *testing.T) {
	a := startAppliance(t, "")
	m := a.NewMeeting(t)
	start, pace := time.Now(), time.Tick(70*time.Millisecond) // within the message rate of one source
	for range 80 {
		<-pace
		s := a.NewScript(t, m.Code, "udp")
		s.Expect(t, 488, "INVITE", strings.Replace(s.SDP("sendrecv"), "RTP/AVP 0", "RTP/AVP 18", 1))
	}
	awaitCDR(t, a, "", nil)
	if got, limit := len(listCDRs(t, a)), 51+int(time.Since(start).Seconds()); got > limit {
		t.Errorf("80 refusals left %d CDRs, want at most %d", got, limit)
	}
}
