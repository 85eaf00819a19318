package ua

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"strings"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/feature/sip/rtpleg"
	"github.com/sotto-edge/sotto/feature/sip/sipmsg"
	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/test/lab/audiotest"
	"github.com/sotto-edge/sotto/test/lab/must"
)

var forkSeeds = flag.Int("fork-seeds", 96, "number of carriers that TestForkingCarrier plays")

// toneLeg is an RTP session that plays a tone and records its input.
type toneLeg struct {
	*rtpleg.Leg
	hz float64

	mu     sync.Mutex
	frames int
	heard  []int16
}

func (l *toneLeg) ProcessFrame(in, out []int16) {
	l.mu.Lock()
	defer l.mu.Unlock()
	copy(out, audiotest.Tone(l.hz, len(out)*codec.FramesPerSecond, l.frames*len(out), len(out)))
	l.frames, l.heard = l.frames+1, append(l.heard, in...)
}

// measureTone returns the amplitude of another leg's tone in the last 100 ms.
func (l *toneLeg) measureTone(other *toneLeg) float64 {
	rate := l.SampleRate()
	l.mu.Lock()
	defer l.mu.Unlock()
	return audiotest.MeasureTone(l.heard[max(0, len(l.heard)-rate/10):], other.hz, rate)
}

func (l *toneLeg) awaitFrames(t *testing.T, count int) {
	read := func() int {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.frames
	}
	end := read() + count
	must.WaitFor(t, "the media clock", func() bool { return read() >= end })
}

// carrierFork is the callee's side of one dialog.
type carrierFork struct {
	to             string
	media          *toneLeg
	sdp            string // the last one sent
	rseq           int
	sent, received uint32 // CSeq
	settled, ended bool
}

// forkingCarrier responds to one INVITE from several dialogs, all on one host. None stops its media.
type forkingCarrier struct {
	*scriptedPeer
	random *rand.Rand
	engine *rtpleg.Engine
	config rtpleg.Config
	invite *sipmsg.Message
	legs   int
}

func (c *forkingCarrier) openLeg(cfg rtpleg.Config) *toneLeg {
	c.legs++
	l := &toneLeg{Leg: must.Get(c.engine.NewLeg(cfg))(c.t), hz: float64(300 + 70*c.legs)}
	c.t.Cleanup(l.Close)
	l.SetProcessor(l)
	return l
}

// moveMedia gives a fork new ports, keys and codecs.
func (c *forkingCarrier) moveMedia(f *carrierFork) {
	cfg := c.config
	cfg.Codecs = []codec.Codec{[]codec.Codec{codec.PCMU, codec.PCMA, codec.G722}[c.random.IntN(3)]}
	cfg.Video = []rtpleg.VideoPolicy{rtpleg.VideoOff, rtpleg.VideoOffered}[c.random.IntN(2)]
	if cfg.SRTP == rtpleg.SRTPOptional && c.random.IntN(2) == 0 {
		cfg.SRTP = rtpleg.SRTPOff
	}
	f.media = c.openLeg(cfg)
}

func (c *forkingCarrier) describeMedia(f *carrierFork) string {
	if f.media == nil || !f.settled && c.random.IntN(4) == 0 {
		c.moveMedia(f)
		f.sdp = string(must.Get(f.media.Answer(c.invite.Body))(c.t))
	}
	return "sdp: " + f.sdp
}

func (c *forkingCarrier) expectInDialog(f *carrierFork, method string) *sipmsg.Message {
	c.t.Helper()
	req := c.expect(method)
	if f.received++; "To: "+req.Get("To") != f.to || req.CSeq != f.received {
		c.t.Fatalf("want CSeq %d and %s:\n%s", f.received, f.to, req.Marshal())
	}
	return req
}

func (c *forkingCarrier) requestInDialog(f *carrierFork, method string, status int, lines ...string) *sipmsg.Message {
	c.t.Helper()
	c.from, c.cseq = strings.TrimPrefix(f.to, "To: "), f.sent
	f.sent++
	return c.request(method, status, lines...)
}

func (c *forkingCarrier) replyReliably(f *carrierFork, status int, lines ...string) {
	f.rseq++
	res := c.reply(c.invite, status, append(lines, f.to, "Require: 100rel", fmt.Sprint("RSeq: ", f.rseq))...)
	prack := c.expectInDialog(f, "PRACK")
	wantHeader(c.t, prack, "RAck", fmt.Sprint(f.rseq, " 1 INVITE"))
	if c.reply(prack, 200); c.random.IntN(4) == 0 {
		c.write(res.Marshal())
	}
}

func (c *forkingCarrier) playStep(f *carrierFork, mayEnd bool) {
	step := c.random.IntN(12)
	c.t.Logf("%s: step %d", f.to, step)
	switch exists := f.received > 1; {
	case f.ended:
		c.requestInDialog(f, "UPDATE", 481)
	case step == 0:
		c.reply(c.invite, 180, f.to)
	case step == 1:
		c.replyReliably(f, 180)
	case step <= 3:
		c.reply(c.invite, 183, f.to, c.describeMedia(f))
	case step <= 6 && f.settled:
		c.moveMedia(f)
		f.sdp = string(must.Get(f.media.Offer())(c.t))
		must.Succeed(c.t, f.media.Accept(c.requestInDialog(f, "UPDATE", 200, "sdp: "+f.sdp).Body))
	case step == 7 && f.settled:
		c.requestInDialog(f, "UPDATE", 488, "sdp: v=0")
	case step <= 7 && exists:
		c.requestInDialog(f, "UPDATE", 491, "sdp: v=0")
	case step == 8 && mayEnd:
		c.replyReliably(f, 199)
		f.ended = true
	case step == 9 && mayEnd && f.settled:
		c.requestInDialog(f, "BYE", 200)
		f.ended = true
	case step == 9 && mayEnd:
		c.replyReliably(f, 183, "sdp: v=0")
		c.reply(c.expectInDialog(f, "BYE"), 200)
		f.ended = true
	default:
		c.replyReliably(f, 183, c.describeMedia(f))
		f.settled = true
	}
}

// After any order of responses and requests in several early dialogs, media flows both ways with the
// fork that answers, and with no other.
func TestForkingCarrier(t *testing.T) {
	engine := must.Get(rtpleg.NewEngine(rtpleg.EngineConfig{}))(t)
	defer engine.Close()
	const concurrentCalls = 12
	seeds := *forkSeeds
	if testing.Short() {
		seeds = concurrentCalls
	}
	var playing sync.WaitGroup
	for first := range concurrentCalls {
		playing.Go(func() {
			for seed := first; seed < seeds; seed += concurrentCalls {
				t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) { playForkingCarrier(t, engine, seed) })
			}
		})
	}
	playing.Wait()
}

func playForkingCarrier(t *testing.T, engine *rtpleg.Engine, seed int) {
	a := startAgent(t, Config{})
	c := &forkingCarrier{scriptedPeer: connectPeer(t, a, UDP), random: rand.New(rand.NewPCG(uint64(seed), 0)), engine: engine}
	c.config = rtpleg.Config{
		Peer: netip.MustParseAddr("127.0.0.1"), SecureSignaling: true, Video: rtpleg.VideoPolicy(seed % 3),
		SRTP: []rtpleg.SRTPPolicy{rtpleg.SRTPOff, rtpleg.SRTPOptional, rtpleg.SRTPRequired, rtpleg.SRTPDTLS}[seed%4],
	}
	caller := c.openLeg(c.config)
	var call *Call
	dialed := inBackground(func() (err error) {
		call, err = a.Dial(t.Context(), DialOptions{URI: c.uri(), Media: func(Peer) (Negotiator, error) { return caller, nil }})
		return err
	})
	c.invite = c.expect("INVITE")
	c.callID, c.to = c.invite.CallID, c.invite.Get("From")
	forks := make([]*carrierFork, 2+c.random.IntN(3))
	for i := range forks {
		forks[i] = &carrierFork{to: fmt.Sprint("To: <sip:carrier.test>;tag=f", i), rseq: c.random.IntN(99), sent: c.random.Uint32N(99), received: 1}
	}
	winner, losers := forks[0], forks[1:]
	for range c.random.IntN(16) {
		f := forks[c.random.IntN(len(forks))]
		if c.playStep(f, f != winner); f.media != nil {
			f.media.awaitFrames(t, c.random.IntN(4))
		}
	}
	lines := []string{winner.to}
	var changed uint64
	if choice := c.random.IntN(3); choice == 0 || winner.media == nil {
		lines = append(lines, c.describeMedia(winner))
	} else if choice == 1 && winner.settled {
		t.Log("the 200 changes the answer")
		losers = append(losers, &carrierFork{to: "the early media", media: winner.media})
		if c.config.SRTP == rtpleg.SRTPOptional && winner.media.Stats().KeyExchange == "sdes" {
			c.config.SRTP = rtpleg.SRTPRequired // a call cannot drop its encryption
		}
		winner.media, changed = nil, 1
		lines = append(lines, c.describeMedia(winner))
	}
	c.reply(c.invite, 200, lines...)
	wantHeader(t, c.expect("ACK"), "To", strings.TrimPrefix(winner.to, "To: "))
	wantStatus(t, await(t, dialed), 0)
	if changed > 0 {
		offer := c.expectInDialog(winner, "INVITE")
		c.reply(offer, 200, "sdp: "+string(must.Get(winner.media.Answer(offer.Body))(t)))
		c.expect("ACK")
	}
	if got := a.Stats().ChangedAnswers; got != changed {
		t.Errorf("counted %d changed answers, want %d", got, changed)
	}
	if late := losers[0]; c.random.IntN(2) == 0 {
		c.reply(c.invite, 200, late.to, c.describeMedia(late))
		c.expect("ACK")
		c.reply(c.expectInDialog(late, "BYE"), 200)
	}
	c.requestInDialog(losers[0], "BYE", 481)
	c.requestInDialog(winner, "UPDATE", 200)
	checkForkMedia(t, caller, winner.media, losers)

	// The session continues from the state of the answering dialog.
	refreshed := inBackground(func() error { return call.Reinvite(t.Context()) })
	reinvite := c.expectInDialog(winner, "INVITE")
	c.reply(reinvite, 200, "sdp: "+string(must.Get(winner.media.Answer(reinvite.Body))(t)))
	wantStatus(t, await(t, refreshed), 0)
	checkForkMedia(t, caller, winner.media, losers)
}

func checkForkMedia(t *testing.T, caller, callee *toneLeg, losers []*carrierFork) {
	t.Helper()
	countLeaked := func() (packets int64) {
		for _, f := range losers {
			if f.media != nil && f.media.Stats().KeyExchange == "dtls" { // it may reject a late handshake message
				packets += f.media.Stats().PacketsReceived
			} else if f.media != nil {
				packets += f.media.Stats().PacketsReceived + f.media.Stats().PacketsRejected
			}
		}
		return packets
	}
	caller.awaitFrames(t, 3)
	before := countLeaked()
	caller.awaitFrames(t, 10)
	must.WaitFor(t, "audio in both directions", func() bool { return caller.measureTone(callee) > 0.8 && callee.measureTone(caller) > 0.8 })
	if leaked := countLeaked() - before; leaked > 0 {
		t.Errorf("other forks have received %d packets", leaked)
	}
	for _, f := range losers {
		if f.media != nil && caller.measureTone(f.media) > 0.3 {
			t.Errorf("the caller hears %s", f.to)
		}
	}
	_, own := caller.Video()
	if _, peer := callee.Video(); own.Send != peer.Receive || len(caller.Events()) > 0 {
		t.Errorf("video %+v, at the callee %+v; %d events", own, peer, len(caller.Events()))
	}
}
