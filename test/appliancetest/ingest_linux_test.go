package appliancetest

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	meeting "github.com/sotto-edge/sotto/client"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
	"github.com/sotto-edge/sotto/test/lab/suite"
)

// TestRTMPEncoderPlays publishes with ffmpeg under each encryption policy, and across changes of it.
// Requirement C7.
func TestRTMPEncoderPlays(t *testing.T) {
	suite.SkipIfShort(t)
	suite.RequireTool(t, "ffmpeg")
	t.Parallel()
	address := lab.ReserveAddress(t)
	a := appliancelab.Start(t, lab.Config{Services: true, TOML: fmt.Sprintf("[streaming]\ningest_listen = %q\n", address)})
	a.AwaitLog(t, "accepting encoders")

	t.Run("off, without a host or an approved connector", func(t *testing.T) {
		r := startEncoder(t, a, address, "off", nil)
		a.AwaitLog(t, "encoder admitted")
		guest := r.join("", meeting.E2EEPreferred)
		r.awaitMedia(guest, false)
		r.awaitMedia(r.join("", ""), false)

		r.setPolicy("preferred")
		must.WaitFor(t, "a fallback that names the encoder", func() bool {
			causes := meeting.EncryptionOf(guest.Client).Status().Causes
			return len(causes) > 0 && causes[0] == wire.FallbackCause{Kind: wire.FallbackWHIP, Name: encoderName}
		})
		r.awaitMedia(guest, false)
	})
	t.Run("off, with a waiting room", func(t *testing.T) {
		var host *receiver
		r := startEncoder(t, a, address, "off", func(r *encoderRoom) {
			host = r.join(r.HostToken, meeting.E2EEPreferred)
			must.Succeed(t, host.SetDoor(t.Context(), wire.Door{Lobby: true}))
		})
		knock := r.awaitKnock(host)
		r.setPolicy("preferred")
		r.setPolicy("off") // the waiting room still applies
		must.Succeed(t, meeting.AdmitTelephones(t.Context(), host.Client, knock))
		r.awaitMedia(host, false)
	})
	t.Run("off and locked, with a stream key", func(t *testing.T) {
		var host *receiver
		r := startEncoder(t, a, address, "off", func(r *encoderRoom) {
			host, r.Token = r.join(r.HostToken, meeting.E2EEPreferred), createStreamKey(t, a, r.Room).Key
			must.Succeed(t, host.SetDoor(t.Context(), wire.Door{Lobby: true, Locked: true}))
		})
		r.awaitMedia(host, false)
	})
	t.Run("preferred, admitted by a host without encryption", func(t *testing.T) {
		r := startEncoder(t, a, address, "preferred", nil)
		host := r.join(r.HostToken, "")
		must.Succeed(t, host.Admit(t.Context(), r.awaitKnock(host)))
		r.awaitMedia(host, false)
	})
	t.Run("turned off while the encoder waits", func(t *testing.T) {
		r := startEncoder(t, a, address, "preferred", nil)
		host := r.join(r.HostToken, meeting.E2EEPreferred)
		r.awaitKnock(host)
		a.AwaitLog(t, "encoder not admitted yet")
		r.setPolicy("off")
		r.awaitMedia(host, false)
	})

	key := filepath.Join(datadir.Streaming(a.DataDir), datadir.StreamingKey)
	must.Get(os.Stat(key))(t)
	appliancelab.ApproveConnector(t, a.DataDir, "streaming", key, "")
	t.Run("encrypted, turned off and on again", func(t *testing.T) {
		r := startEncoder(t, a, address, "preferred", nil)
		host := r.join(r.HostToken, meeting.E2EEPreferred)
		must.Succeed(t, meeting.AdmitTelephones(t.Context(), host.Client, r.awaitKnock(host)))
		r.awaitMedia(host, true)
		r.setPolicy("off")
		r.awaitMedia(host, false)
		r.setPolicy("preferred")
		r.awaitMedia(host, true)
	})
	t.Run("encrypted, with a stream key", func(t *testing.T) {
		r := startEncoder(t, a, address, "preferred", func(r *encoderRoom) { r.Token = createStreamKey(t, a, r.Room).Key })
		host := r.join(r.HostToken, meeting.E2EEPreferred)
		must.Succeed(t, meeting.AdmitTelephones(t.Context(), host.Client, r.awaitKnock(host)))
		r.awaitMedia(host, true)
	})
	t.Run("required, after the host has left", func(t *testing.T) {
		r := startEncoder(t, a, address, "required", nil)
		host, guest := r.join(r.HostToken, meeting.E2EERequired), r.join("", meeting.E2EERequired)
		must.Succeed(t, meeting.AdmitTelephones(t.Context(), host.Client, r.awaitKnock(host)))
		r.awaitMedia(host, true)
		must.Succeed(t, host.Leave(t.Context()))
		r.awaitMedia(guest, true)
	})
}

const encoderName = "Studio"

// encoderRoom is a room into which ffmpeg publishes.
type encoderRoom struct {
	Room, HostToken string
	Token           string // of the encoder

	t         *testing.T
	appliance *appliancelab.Appliance
	encoder   *lab.Process
}

// startEncoder opens a room, calls prepare unless it is nil, and starts ffmpeg, which sends only one key frame.
func startEncoder(t *testing.T, a *appliancelab.Appliance, address, policy string, prepare func(*encoderRoom)) *encoderRoom {
	r := &encoderRoom{t: t, appliance: a}
	must.Succeed(t, json.Unmarshal([]byte(a.ExpectCtl(t, 0, "", "--json", "conferences", "open", "--encryption", policy)), r))
	must.Succeed(t, json.Unmarshal([]byte(a.ExpectCtl(t, 0, "", "--json", "whip", "token", r.Room, "--name", encoderName)), r))
	if prepare != nil {
		prepare(r)
	}
	args := strings.Fields("-nostdin -v warning -re -f lavfi -i testsrc=size=160x90:rate=15 -f lavfi -i sine -c:v libx264 -preset ultrafast -pix_fmt yuv420p -g 9999 -c:a aac -f flv")
	r.encoder = lab.StartProcess(t, nil, exec.Command("ffmpeg", append(args, "rtmp://"+address+"/"+r.Room+"/"+r.Token)...))
	return r
}

func (r *encoderRoom) setPolicy(policy string) {
	r.t.Helper()
	r.appliance.ExpectCtl(r.t, 0, policy, "encryption", "set", r.Room, policy)
}

// await waits for a condition, and ends the test at once if the encoder is disconnected.
func (r *encoderRoom) await(what string, condition func() bool) {
	r.t.Helper()
	must.WaitFor(r.t, what, func() bool {
		if r.encoder.Exited() {
			r.t.Fatalf("ffmpeg has exited before %s: %s", what, r.encoder.Output())
		}
		return condition()
	})
}

func (r *encoderRoom) awaitKnock(host *receiver) string {
	r.t.Helper()
	r.await("the encoder's knock", func() bool { return len(host.Waiting()) == 1 })
	return host.Waiting()[0].Knock
}

// awaitMedia waits for new audio and video frames of the encoder with the given protection.
func (r *encoderRoom) awaitMedia(c *receiver, encrypted bool) {
	r.t.Helper()
	for _, source := range []wire.Source{wire.Microphone, wire.Camera} {
		kind := frameKind{source, encrypted}
		before := c.countFrames(kind)
		r.await(fmt.Sprintf("frames of the kind %+v", kind), func() bool { return c.countFrames(kind) >= before+10 })
	}
	if roster := c.Roster(); !slices.ContainsFunc(roster, func(p wire.Participant) bool { return p.Name == encoderName && len(p.Tracks) == 2 }) {
		r.t.Errorf("the roster lacks the encoder: %+v", roster)
	}
}

// receiver is a participant that publishes nothing and counts the frames that it can read.
type receiver struct {
	*meeting.Client

	mu     sync.Mutex
	frames map[frameKind]int
}

type frameKind struct {
	source    wire.Source
	encrypted bool
}

func (r *encoderRoom) join(hostToken string, level meeting.E2EELevel) *receiver {
	t := r.t
	t.Helper()
	c := &receiver{frames: map[frameKind]int{}, Client: must.Get(meeting.Join(must.Context(t), meeting.Config{
		URL: r.appliance.URL, TLS: appliancelab.InsecureTLS(), Room: r.Room, HostToken: hostToken, Name: "Ann", E2EE: level, AutoSubscribe: true, Plaintext: true,
	}))(t)}
	var readers sync.WaitGroup
	t.Cleanup(func() {
		_ = c.Close()
		readers.Wait()
	})
	readers.Go(func() {
		for stream := range c.Streams() {
			readers.Go(func() {
				for frame, err := stream.ReadFrame(t.Context()); err == nil; frame, err = stream.ReadFrame(t.Context()) {
					c.mu.Lock()
					c.frames[frameKind{frame.Source, frame.Encrypted}]++
					c.mu.Unlock()
				}
			})
		}
	})
	return c
}

func (c *receiver) countFrames(kind frameKind) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.frames[kind]
}
