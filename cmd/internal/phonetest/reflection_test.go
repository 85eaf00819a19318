package phonetest

import "testing"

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
