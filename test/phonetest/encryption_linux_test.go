package phonetest

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/feature/sip/prompt"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/siptest"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// countFramesInMemory stops a process and returns how many of the Opus frames that the host has
// lately sent and received are in its writable memory.
func countFramesInMemory(t *testing.T, pid int, host *siptest.Host) int {
	t.Helper()
	must.Succeed(t, syscall.Kill(pid, syscall.SIGSTOP))
	defer func() { must.Succeed(t, syscall.Kill(pid, syscall.SIGCONT)) }()
	first := max(0, len(host.Frames())-50)
	mem, err := os.Open(fmt.Sprintf("/proc/%d/mem", pid))
	suite.RequireKernel(t, "access to the memory of another process", err)
	defer mem.Close()
	var regions [][]byte
	for line := range strings.Lines(readFile(t, fmt.Sprintf("/proc/%d/maps", pid))) {
		var from, to int64
		var permissions string
		if _, err := fmt.Sscanf(line, "%x-%x %s", &from, &to, &permissions); err == nil && strings.HasPrefix(permissions, "rw") {
			region := make([]byte, to-from)
			size, _ := mem.ReadAt(region, from) // some kernel mappings are unreadable
			regions = append(regions, region[:size])
		}
	}
	frames := host.Frames()[first:]
	count := 0
	for _, frame := range frames[:min(len(frames), 70)] {
		if len(frame) >= 16 && slices.ContainsFunc(regions, func(region []byte) bool { return bytes.Contains(region, frame) }) {
			count++
		}
	}
	return count
}

// ME7: a caller joins an encrypted meeting as a connector, and the node holds none of its audio.
func TestCallerInEncryptedMeeting(t *testing.T) {
	a := startAppliance(t, "")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, client.E2EEPreferred)
	encryption := client.EncryptionOf(host.Client)
	must.Succeed(t, encryption.SetPolicy(t.Context(), wire.EncryptionRequired, false))

	phone := siptest.StartPhone(t, siptest.PhoneConfig{})
	phone.Call(t, m.URI)
	phone.Heard().AwaitPrompt(t, "en", prompt.WaitingRoom)
	must.Succeed(t, client.AdmitTelephones(t.Context(), host.Client, host.AwaitKnock(t).Knock))
	caller := checkTwoWayAudio(t, host, phone.Heard())
	status := encryption.Status()
	want := client.GroupMember{Participant: caller.ID, Name: caller.Name, Connector: wire.ConnectorTelephone, AdmittedBy: host.Participant(), Certification: uncertified}
	if status.Mode != client.EncryptionActive || !slices.Contains(status.Members, want) {
		t.Errorf("encryption: %+v", status)
	}
	for range 3 {
		if count := countFramesInMemory(t, a.PID(), host); count != 0 {
			t.Errorf("the node's memory holds %d plaintext frames", count)
		}
		checkTwoWayAudio(t, host, phone.Heard())
	}
	phone.Command(t, "hangup", "")
	phone.AwaitEvent(t, "CALL_CLOSED")
	if c := awaitCDR(t, a, m.Room, nil); !c.Encrypted {
		t.Errorf("CDR: %+v", c)
	}

	// The same search succeeds in a meeting without end-to-end encryption.
	m = a.NewMeeting(t)
	host = a.JoinAsHost(t, m, "")
	phone.Call(t, m.URI)
	for range 3 { // RTCP may have overwritten the node's receive buffer
		if checkTwoWayAudio(t, host, phone.Heard()); countFramesInMemory(t, a.PID(), host) > 0 {
			return
		}
	}
	t.Error("the search finds no frame of an unencrypted meeting")
}

// Row N5.
func TestZeroTrustMeetingRefusesCallers(t *testing.T) {
	a := startAppliance(t, "")
	m := a.NewMeeting(t)
	host := a.JoinAsHost(t, m, client.E2EEPreferred)
	must.Succeed(t, client.EncryptionOf(host.Client).SetPolicy(t.Context(), wire.EncryptionRequired, true))
	phone := siptest.StartPhone(t, siptest.PhoneConfig{})
	phone.Call(t, m.URI)
	phone.Heard().AwaitPrompt(t, "en", prompt.ZeroTrust)
	phone.AwaitEvent(t, "CALL_CLOSED")
	if len(host.Waiting())+len(host.Roster()) != 1 {
		t.Errorf("waiting: %v; roster: %v", host.Waiting(), host.Roster())
	}
}
