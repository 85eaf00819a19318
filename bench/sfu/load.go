package sfu

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/pion/dtls/v3"

	"github.com/sotto-edge/sotto/bench/internal/sink"
)

// load is what is put on a server.
type load struct {
	scenario   string
	rooms      int
	publishers int  // in each room
	receivers  int  // in each room, besides
	everybody  bool // publishers receive from each other
	bitrate    int  // of each one's pictures; 0: none
	fps        int
	audio      bool
	voices     int // publishers in each room that send audio; 0: all
	stride     int // a receiver's socket is read in one of so many rounds; 0: in each
	paced      bool
	varied     bool          // frames differ in size
	burst      bool          // the scenario sends each video frame as a burst
	veth       bool          // the clients' media sockets are in another network namespace
	tcp        bool          // media travels over ICE-TCP
	protected  bool          // with end-to-end encryption and a hot standby
	simulcast  bool          // pictures come in three layers, of which the bitrate is the largest
	lines      bool          // each receiver is behind a line of its own, which changes
	idle       bool          // nothing is sent while it is measured
	apart      bool          // publishers are a process of their own
	aim        float64       // share of a core that the server is to be loaded with, by as large pictures as it takes; 0: as they are
	joining    int           // at once
	over       time.Duration // receivers join at even distances over this time; 0: one after the other
	duration   time.Duration
	warmup     time.Duration
	srtp       string
}

// scenarios are the loads that have names. What a flag says goes before them.
var scenarios = map[string]load{
	"fan":       {rooms: 1, publishers: 1, receivers: 50, bitrate: 1_000_000},
	"fan-4m":    {rooms: 1, publishers: 1, receivers: 20, bitrate: 4_000_000, burst: true},
	"fan-8m":    {rooms: 1, publishers: 1, receivers: 50, bitrate: 8_000_000, burst: true},
	"meeting":   {rooms: 1, publishers: 10, everybody: true, bitrate: 1_000_000},
	"gallery":   {rooms: 10, publishers: 10, voices: 3, everybody: true, bitrate: 200_000, stride: 5, varied: true},
	"tcp":       {rooms: 10, publishers: 10, voices: 3, everybody: true, bitrate: 200_000, stride: 1, varied: true, tcp: true},
	"pairs":     {rooms: 20, publishers: 2, everybody: true, bitrate: 1_000_000},
	"audio":     {rooms: 1, publishers: 3, receivers: 60},
	"rooms":     {rooms: 8, publishers: 4, everybody: true, bitrate: 500_000},
	"simulcast": {rooms: 1, publishers: 1, receivers: len(lines), bitrate: 1_500_000, simulcast: true, lines: true, duration: time.Minute},
	"idle":      {rooms: 1, publishers: 1, receivers: 100, bitrate: 1_000_000, idle: true},
	"storm":     {rooms: 1, publishers: 1, receivers: 60, bitrate: 500_000, over: 6 * time.Second},
	"large":     {rooms: 1, publishers: 1, receivers: 500, bitrate: 500_000, apart: true, joining: 8},
	"residence": {rooms: 1, publishers: 10, receivers: 40, bitrate: 1_000_000, aim: 0.5},
}

// maxPeople bounds a room here; the server is told of it.
const maxPeople = 2000

// sampled is how many packets go by for one that is opened.
func (l load) sampled() uint16 {
	if l.lines {
		return 1 // every picture counts
	}
	return sink.SampleEvery
}

// layers is how many a picture comes in.
func (l load) layers() int {
	if l.simulcast {
		return len(layerShare)
	}
	return 1
}

// layerShare is by what the bitrate is divided for a layer.
var layerShare = [...]int{10, 3, 1}

// layer returns a layer's bitrate, of pictures with that in all.
func (l load) layer(bitrate, n int) int {
	if l.simulcast {
		return bitrate / layerShare[n]
	}
	return bitrate
}

// people is how many there are in one room.
func (l load) people() int { return l.publishers + l.receivers }

// legs is how many receive, in all rooms.
func (l load) legs() int {
	if l.everybody {
		return l.rooms * l.people()
	}
	return l.rooms * l.receivers
}

// fan is how many copies of each packet there should be.
func (l load) fan() int {
	if l.everybody {
		return l.people() - 1
	}
	return l.receivers
}

// enough is the share of what was sent from which on all of it was forwarded: senders and receivers are not read at one moment.
const enough = 0.98

// forwarded returns what came of what was sent, in packets, as a share of a copy for everybody who should have one. It is -1 where
// that says nothing: when nothing is sent, or a layer of several is all that a receiver gets.
func (l load) forwarded(came, sent uint64) float64 {
	if l.simulcast || l.idle || sent == 0 {
		return -1
	}
	return float64(came) / float64(sent*uint64(l.fan()))
}

// whole says whether a receiver got about what those whom it hears have sent, as a part of what all publishers have. Numbers without a
// gap do not say so: a server may leave out a stream, and number the packets that it does send anew.
func (l load) whole(came, sent uint64, hears float64) bool {
	if l.simulcast {
		return came > 0
	}
	return float64(came) >= enough*float64(sent)*hears/float64(l.publishers*l.rooms)
}

func (l load) validate() error {
	switch {
	case l.rooms < 1 || l.publishers < 1 || l.receivers < 0 || l.fan() < 1 || l.people() > maxPeople:
		return fmt.Errorf("a room needs at least one publisher and one receiver, and holds at most %d participants", maxPeople)
	case l.bitrate < 0 || l.bitrate > 0 && (l.fps < 1 || l.fps > 240):
		return errors.New("the video bitrate must not be negative, and the frame rate must be between 1 and 240")
	case l.bitrate == 0 && !l.audio:
		return errors.New("audio and video are both disabled")
	case l.bitrate == 0 && !l.sendsAudio(l.publishers-1):
		return fmt.Errorf("the scenario %s needs video, because only %d publishers in a room send audio", l.scenario, l.voices)
	case l.bitrate > 0 && l.bitrate/8/l.fps < 2*stampSize:
		return fmt.Errorf("%d bit/s at %d frames per second makes frames too small for a timestamp", l.bitrate, l.fps)
	case l.duration < time.Second || l.warmup < 0 || l.joining < 1 || l.over < 0:
		return errors.New("--duration must be at least 1s and --joining at least 1; --warmup must not be negative")
	case l.simulcast && l.bitrate/layerShare[0]/8/l.fps < 2*stampSize:
		return errors.New("frames of the lowest layer are too small for a timestamp")
	case l.apart && (l.everybody || l.rooms > 1):
		return errors.New("publishers in a separate process need a single room and cannot receive")
	case l.veth && (l.apart || l.lines):
		return errors.New("--veth cannot be combined with the scenarios large and simulcast")
	case l.protected && (l.apart || l.simulcast || l.idle || l.aim > 0):
		return errors.New("--protected cannot be combined with the scenarios large, simulcast, idle and residence")
	}
	return nil
}

// profile returns what -srtp stands for.
func (l load) profile() dtls.SRTPProtectionProfile {
	if l.srtp == "cm" {
		return dtls.SRTP_AES128_CM_HMAC_SHA1_80
	}
	return dtls.SRTP_AEAD_AES_128_GCM
}

// cut returns into how many packets picture n goes, and how large each is. To load a server to a point takes finer steps than one packet
// more in every picture: then it is in some.
func (l load) cut(bitrate int, n uint32) (packets, size int) {
	size = bitrate / 8 / l.fps
	if l.aim > 0 && size > maxPayload {
		return int((uint64(n)+1)*uint64(size)/maxPayload - uint64(n)*uint64(size)/maxPayload), maxPayload
	}
	packets = (size + maxPayload - 1) / maxPayload
	return packets, max(size/packets, stampSize)
}

// varySize changes a frame's size by up to a quarter, as an encoder does. With equal sizes, the packets of
// all cameras would share one GSO batch, which would flatter the server.
func (l load) varySize(size int) int {
	if !l.varied {
		return size
	}
	spread := max(0, min(size/4, size-stampSize, maxPayload-size))
	return size - spread + rand.IntN(2*spread+1)
}

// rate returns how many packets all publishers should send in a second.
func (l load) rate() float64 {
	sum := 0.0
	for i := range l.publishers {
		sum += l.computePacketRate(i)
	}
	return sum * float64(l.rooms)
}

// countWorkers returns how many single-threaded workers carry the load without saturation. More
// than that would cost more wake-ups per packet.
func (l load) countWorkers(cores int) int {
	const packetsPerWorker = 20_000 // a second
	return min(1+int(l.rate())*l.fan()/packetsPerWorker, l.rooms, cores)
}

// sendsAudio reports whether the publisher with that index in its room sends audio.
func (l load) sendsAudio(publisher int) bool {
	return l.audio && (l.voices == 0 || publisher < l.voices)
}

// weighOthers returns what the others in a publisher's room send, in units of an average publisher.
func (l load) weighOthers(publisher int) float64 {
	return float64(l.publishers) * (1 - l.computePacketRate(publisher)*float64(l.rooms)/l.rate())
}

// computeDrift returns the clock error of a publisher. No two publishers have the same, so their
// frames pass through all relative phases, within a room and between rooms.
func (l load) computeDrift(room, publisher int) float64 {
	const maxDrift = 0.01
	all := l.rooms * l.publishers
	return maxDrift * float64(2*(publisher*l.rooms+room)-(all-1)) / float64(all)
}

// computePacketRate returns the packets per second of the publisher with that index in its room.
func (l load) computePacketRate(publisher int) float64 {
	each := 0.0
	if l.sendsAudio(publisher) {
		each += float64(time.Second / audioEvery)
	}
	if l.bitrate > 0 {
		for n := range l.layers() {
			for i := range l.fps {
				packets, _ := l.cut(l.layer(l.bitrate, n), uint32(i))
				each += float64(packets)
			}
		}
	}
	return each
}

// String says it in words.
func (l load) String() string {
	media := "audio"
	if l.bitrate > 0 {
		media = fmt.Sprintf("video at %.3g Mbit/s and %d frames per second", float64(l.bitrate)/1e6, l.fps)
		if l.simulcast {
			media += fmt.Sprintf(" in %d layers", l.layers())
		}
		if l.audio {
			media += " and audio"
		}
	}
	if l.audio && !l.sendsAudio(l.publishers-1) {
		media += fmt.Sprintf(" (%d voices)", l.voices)
	}
	where := ""
	if l.rooms > 1 {
		where = fmt.Sprintf(" in each of %d rooms", l.rooms)
	}
	switch {
	case l.everybody && l.receivers == 0:
		return fmt.Sprintf("%d participants%s send %s to each other", l.publishers, where, media)
	case l.everybody:
		return fmt.Sprintf("%d participants%s send %s to each other and to %d receivers", l.publishers, where, media, l.receivers)
	case l.publishers == 1:
		return fmt.Sprintf("one publisher%s sends %s to %d receivers%s", where, media, l.receivers, l.coming())
	}
	return fmt.Sprintf("%d publishers%s send %s to %d receivers%s", l.publishers, where, media, l.receivers, l.coming())
}

// coming says how the receivers come, where they do not one after the other.
func (l load) coming() string {
	if l.over == 0 {
		return ""
	}
	return fmt.Sprintf(", joining within %s, one every %s", tied(seconds(l.over.Seconds())), tied(seconds(l.over.Seconds()/float64(l.rooms*l.receivers))))
}
