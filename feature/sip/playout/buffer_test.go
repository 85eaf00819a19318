package playout

import (
	"cmp"
	"encoding/binary"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/sotto-edge/sotto/internal/media/codec"
	"github.com/sotto-edge/sotto/test/lab/audiotest"
)

// scenario describes a G.711 sender and a network. Times are in milliseconds.
type scenario struct {
	packetMs        int     // default 20
	loss, duplicate float64 // probabilities
	jitterMs        float64 // uniform
	drift           float64 // how much faster the sender's clock runs
	// disturb changes a packet after the above.
	disturb func(sentMs float64, p *simulatedPacket)

	// Limits of the outcome. Missed packets arrived but were not decoded.
	maxMissed                        float64
	maxConcealed                     float64 // beyond the share of lost packets
	maxMedianDelayMs, maxLastDelayMs float64
}

type simulatedPacket struct {
	index         int
	timestamp     uint32
	arrivesMs     float64
	lost, restart bool
}

// recordingDecoder notes which packets are decoded, by the index in their first bytes.
type recordingDecoder struct {
	codec.Decoder
	indices   []int
	concealed int
	tone      []byte
}

func (d *recordingDecoder) Decode(pcm []int16, payload []byte) error {
	index := int(binary.BigEndian.Uint32(payload))
	d.indices = append(d.indices, index)
	return d.Decoder.Decode(pcm, d.tone[index*len(payload)%8000:][:len(payload)])
}

func (d *recordingDecoder) Conceal(pcm []int16, next []byte) {
	d.concealed += len(pcm)
	d.Decoder.Conceal(pcm, next)
}

const simulatedMs = 60_000

func encodeTone(t testing.TB, samples int) []byte {
	encoder, _ := codec.NewEncoder(codec.PCMU, 8000)
	payload, err := encoder.Encode(nil, audiotest.Tone(220, 8000, 0, samples))
	if err != nil {
		t.Fatal(err)
	}
	return payload
}

func (s scenario) run(t *testing.T, seed uint64) {
	random, packetMs := rand.New(rand.NewPCG(seed, 1)), cmp.Or(s.packetMs, 20)
	sentMs := func(index int) float64 { return float64(index*packetMs) / (1 + s.drift) }
	var packets []simulatedPacket
	firstTimestamp, latencyMs, sent, arrived := uint32(math.MaxUint32-80000), 20*random.Float64(), 0, 0
	for ; sentMs(sent) < simulatedMs; sent++ {
		p := simulatedPacket{
			index: sent, timestamp: firstTimestamp + uint32(sent*packetMs*8), lost: random.Float64() < s.loss,
			arrivesMs: sentMs(sent) + latencyMs + s.jitterMs*random.Float64(),
		}
		if s.disturb != nil {
			s.disturb(sentMs(sent), &p)
		}
		if p.lost {
			continue
		}
		arrived++
		if packets = append(packets, p); random.Float64() < s.duplicate {
			p.arrivesMs += 30 * random.Float64()
			packets = append(packets, p)
		}
	}
	slices.SortStableFunc(packets, func(a, b simulatedPacket) int { return cmp.Compare(a.arrivesMs, b.arrivesMs) })

	b, _ := New(codec.PCMU, 8000)
	decoder := &recordingDecoder{Decoder: b.decoder, tone: encodeTone(t, 16000)}
	b.decoder = decoder
	var delays []float64 // from the earliest possible arrival to decoding
	payload, frame, previous := make([]byte, packetMs*8), make([]int16, 160), int16(0)
	for nowMs := 0.0; len(packets) > 0 || len(b.queue) > 0; nowMs += 20 {
		for ; len(packets) > 0 && packets[0].arrivesMs <= nowMs; packets = packets[1:] {
			if packets[0].restart {
				b.Restart()
			}
			binary.BigEndian.PutUint32(payload, uint32(packets[0].index))
			b.Push(packets[0].timestamp, payload)
		}
		b.Read(frame)
		for _, index := range decoder.indices[len(delays):] {
			delays = append(delays, nowMs-sentMs(index)-latencyMs)
		}
		if b.Delay() > 400*time.Millisecond {
			t.Fatalf("seed %d: %v are buffered at %v ms", seed, b.Delay(), nowMs)
		}
		for _, sample := range frame { // the tone itself has steps of up to 1420
			if step := math.Abs(float64(sample - previous)); step > 2500 && s.disturb == nil && len(delays) > 5 {
				t.Fatalf("seed %d: click of %v at %v ms", seed, step, nowMs)
			}
			previous = sample
		}
	}

	if !slices.IsSorted(decoder.indices) || len(slices.Compact(slices.Clone(decoder.indices))) != len(decoder.indices) {
		t.Errorf("seed %d: packets were played out of order or twice", seed)
	}
	missed := 1 - float64(len(decoder.indices))/float64(arrived)
	concealed := float64(decoder.concealed)/8/simulatedMs - (1 - float64(arrived)/float64(sent))
	last := delays[len(delays)-1]
	slices.Sort(delays)
	median := delays[len(delays)/2]
	if missed > s.maxMissed || concealed > s.maxConcealed+0.001 || median > s.maxMedianDelayMs || last > cmp.Or(s.maxLastDelayMs, 220) {
		t.Errorf("seed %d: missed %.4f, concealed %.4f, median delay %.0f ms, last delay %.0f ms, %+v", seed, missed, concealed, median, last, b.Stats())
	}
}

func shiftTimestamps(by int32, restart bool) func(float64, *simulatedPacket) {
	return func(sentMs float64, p *simulatedPacket) {
		if sentMs >= 30_000 {
			p.timestamp += uint32(by)
			p.restart = restart && sentMs == 30_000
		}
	}
}

func stallFor(durationMs float64) func(float64, *simulatedPacket) {
	return func(sentMs float64, p *simulatedPacket) {
		if sentMs >= 30_000 {
			p.arrivesMs = max(p.arrivesMs, 30_000+durationMs)
		}
	}
}

func TestSimulatedNetworks(t *testing.T) {
	for name, s := range map[string]scenario{
		"clean":          {maxMedianDelayMs: 20, maxLastDelayMs: 20},
		"10 ms packets":  {packetMs: 10, jitterMs: 5, maxMedianDelayMs: 45},
		"30 ms packets":  {packetMs: 30, jitterMs: 5, maxMedianDelayMs: 45},
		"120 ms packets": {packetMs: 120, maxMedianDelayMs: 20},
		"loss":           {loss: 0.1, maxMedianDelayMs: 20, maxLastDelayMs: 20},
		"duplicates":     {duplicate: 0.2, maxMedianDelayMs: 40},
		"small jitter":   {jitterMs: 15, maxConcealed: 0.005, maxMedianDelayMs: 40},
		"reordering":     {jitterMs: 80, maxMissed: 0.01, maxConcealed: 0.02, maxMedianDelayMs: 100},
		"extreme jitter": {jitterMs: 350, maxMissed: 0.35, maxConcealed: 0.35, maxMedianDelayMs: 380, maxLastDelayMs: 420},
		"fast sender":    {drift: 0.005, maxConcealed: 0.001, maxMedianDelayMs: 45, maxLastDelayMs: 65},
		"slow sender":    {drift: -0.005, maxConcealed: 0.015, maxMedianDelayMs: 20, maxLastDelayMs: 40},
		"everything": {
			loss: 0.05, duplicate: 0.02, jitterMs: 60, drift: 0.001, maxMissed: 0.01, maxConcealed: 0.02, maxMedianDelayMs: 90,
		},
		"jitter ends": {
			disturb: func(sentMs float64, p *simulatedPacket) {
				if sentMs < 15_000 {
					p.arrivesMs += float64(p.index * 37 % 150)
				}
			},
			maxMissed: 0.005, maxConcealed: 0.01, maxMedianDelayMs: 20, maxLastDelayMs: 40,
		},
		"silence suppression": {
			jitterMs: 15, disturb: func(sentMs float64, p *simulatedPacket) { p.lost = int(sentMs/1500)%2 == 1 }, maxMedianDelayMs: 40,
		},
		"short stall": {disturb: stallFor(300), maxConcealed: 0.005, maxMedianDelayMs: 20, maxLastDelayMs: 40},
		"long stall":  {disturb: stallFor(3000), maxMissed: 0.05, maxConcealed: 0.005, maxMedianDelayMs: 20, maxLastDelayMs: 40},
		"longer route": {
			disturb: func(sentMs float64, p *simulatedPacket) {
				if sentMs >= 40_000 {
					p.arrivesMs += 700
				}
			},
			maxConcealed: 0.005, maxMedianDelayMs: 20, maxLastDelayMs: 740,
		},
		"jump ahead":       {disturb: shiftTimestamps(1<<30+77, false), maxMedianDelayMs: 20, maxLastDelayMs: 20},
		"small jump ahead": {disturb: shiftTimestamps(1600, false), maxConcealed: 0.005, maxMedianDelayMs: 20, maxLastDelayMs: 40},
		"jump back":        {disturb: shiftTimestamps(-80000, false), maxMedianDelayMs: 20, maxLastDelayMs: 20},
		"new SSRC":         {disturb: shiftTimestamps(-800, true), maxMedianDelayMs: 20, maxLastDelayMs: 20},
		"one wild timestamp": {
			disturb: func(_ float64, p *simulatedPacket) {
				if p.index == 700 {
					p.timestamp += 1 << 28
				}
			},
			maxMedianDelayMs: 20, maxLastDelayMs: 20,
		},
	} {
		t.Run(name, func(t *testing.T) {
			for seed := range uint64(5) {
				s.run(t, seed)
			}
		})
	}
}

func TestIdleStreamIsSilent(t *testing.T) {
	b, _ := New(codec.PCMU, 8000)
	frame := make([]int16, 160)
	if b.Read(frame) {
		t.Error("a stream without packets is active")
	}
	b.Push(0, encodeTone(t, 160))
	for i := range 20 {
		if active := b.Read(frame); i < 2 && !active || i > 8 && (active || codec.MeasureLevel(frame) != codec.SilentLevel) {
			t.Errorf("frame %d: active = %v, level = %d", i, active, codec.MeasureLevel(frame))
		}
	}
}

func TestBufferDoesNotAllocate(t *testing.T) {
	b, _ := New(codec.PCMU, 8000)
	payload, frame, timestamp := encodeTone(t, 160), make([]int16, 160), uint32(0)
	allocs := testing.AllocsPerRun(100, func() {
		b.Push(timestamp+160, payload)
		b.Push(timestamp, payload)
		for range 3 { // the third packet is lost
			b.Read(frame)
			timestamp += 160
		}
	})
	if allocs > 0 {
		t.Errorf("%v allocations per three frames", allocs)
	}
}

// FuzzBuffer runs a program of three-byte steps, and then checks that a clean stream is played.
func FuzzBuffer(f *testing.F) {
	random := rand.NewChaCha8([32]byte{})
	for range 50 {
		program := make([]byte, 900)
		_, _ = random.Read(program)
		f.Add(program)
	}
	tone := encodeTone(f, 16000)
	f.Fuzz(func(t *testing.T, program []byte) {
		b, _ := New(codec.PCMU, 8000)
		frame, timestamp := make([]int16, 160), uint32(0)
		for ; len(program) >= 3; program = program[3:] {
			switch operation := program[0]; {
			case operation < 80:
				if b.Read(frame); b.Delay() > 400*time.Millisecond {
					t.Fatalf("%v are buffered", b.Delay())
				}
			case operation < 85:
				b.Restart()
			default:
				timestamp += uint32(int8(program[1])) << (operation % 8)
				b.Push(timestamp, tone[:4*int(program[2])])
			}
		}
		for i := range 500 {
			b.Push(timestamp+uint32(160*i), tone[160*i%8000:][:160])
			b.Read(frame)
		}
		if level := codec.MeasureLevel(frame); level > 16 || b.Delay() > 60*time.Millisecond {
			t.Errorf("after 10 s of a clean stream: level %d, delay %v", level, b.Delay())
		}
	})
}
