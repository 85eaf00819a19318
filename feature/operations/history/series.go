package history

import (
	"encoding/binary"
	"errors"
	"math"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/sfu"
)

// The fields of a point. Their order and units are stored.
const (
	fieldSamples         = iota // 0: a gap
	fieldScore                  // hundredths; 0: not measured
	fieldRoundTrip              // milliseconds
	fieldUplinkJitter           // milliseconds
	fieldDownlinkJitter         // milliseconds
	fieldUplinkLoss             // of 10 000
	fieldDownlinkLoss           // of 10 000
	fieldUplinkBitrate          // kbit/s
	fieldDownlinkBitrate        // kbit/s
	fieldCount
)

const (
	maxPoints = 180
	maxScale  = 20 // 30 years
)

// point summarizes the samples of one step.
type point [fieldCount]uint16

func newPoint(e sfu.EndpointInfo) (p point) {
	q, path := e.Quality, e.Quality.Path
	for i, value := range [fieldCount]float64{
		1, q.Score * 100, float64(e.RoundTripNS) / 1e6, path.UplinkJitter.Seconds() * 1e3, path.DownlinkJitter.Seconds() * 1e3,
		path.UplinkLoss * 1e4, path.DownlinkLoss * 1e4, float64(q.UplinkBitrate) / 1e3, float64(q.DownlinkBitrate) / 1e3,
	} {
		p[i] = quantize(value)
	}
	return p
}

func quantize(value float64) uint16 { return uint16(math.Round(max(0, min(value, math.MaxUint16)))) }

// merge averages the bitrates and keeps the worst of the rest, so that a short problem stays visible.
func (p *point) merge(other point) {
	own, added := float64(p[fieldSamples]), float64(other[fieldSamples])
	if added == 0 {
		return
	}
	p[fieldSamples] = quantize(own + added)
	if score := other[fieldScore]; score != 0 && (p[fieldScore] == 0 || score < p[fieldScore]) {
		p[fieldScore] = score
	}
	for i := fieldRoundTrip; i <= fieldDownlinkLoss; i++ {
		p[i] = max(p[i], other[i])
	}
	for i := fieldUplinkBitrate; i <= fieldDownlinkBitrate; i++ {
		p[i] = quantize((own*float64(p[i]) + added*float64(other[i])) / (own + added))
	}
}

func (p *point) describe() adminops.QualityValues {
	return adminops.QualityValues{
		Score: float64(p[fieldScore]) / 100, RoundTripSeconds: float64(p[fieldRoundTrip]) / 1e3,
		UplinkJitterSeconds: float64(p[fieldUplinkJitter]) / 1e3, DownlinkJitterSeconds: float64(p[fieldDownlinkJitter]) / 1e3,
		UplinkLoss: float64(p[fieldUplinkLoss]) / 1e4, DownlinkLoss: float64(p[fieldDownlinkLoss]) / 1e4,
		UplinkBitrate: int64(p[fieldUplinkBitrate]) * 1e3, DownlinkBitrate: int64(p[fieldDownlinkBitrate]) * 1e3,
	}
}

// series has a point for each step since a participant's join. The step doubles whenever it is full.
type series struct {
	scale  uint8
	points []point
}

func (s *series) getStep() time.Duration { return sampleInterval << s.scale }

func (s *series) add(sinceJoin time.Duration, p point) {
	for sinceJoin/s.getStep() >= maxPoints && s.scale < maxScale {
		s.doubleStep()
	}
	i := int(max(0, min(sinceJoin/s.getStep(), maxPoints-1)))
	for len(s.points) <= i {
		s.points = append(s.points, point{})
	}
	s.points[i].merge(p)
}

func (s *series) doubleStep() {
	halved := make([]point, (len(s.points)+1)/2, maxPoints)
	for i, p := range s.points {
		halved[i/2].merge(p)
	}
	s.scale, s.points = s.scale+1, halved
}

// merge adds another segment of the same participant.
func (s *series) merge(other series) {
	for s.scale < other.scale {
		s.doubleStep()
	}
	for i, p := range other.points {
		s.add(time.Duration(i)*other.getStep(), p)
	}
}

// encode returns the scale, followed by the fields of the points in big-endian order.
func (s *series) encode() []byte {
	data := append(make([]byte, 0, 1+2*fieldCount*len(s.points)), s.scale)
	for _, p := range s.points {
		for _, field := range p {
			data = binary.BigEndian.AppendUint16(data, field)
		}
	}
	return data
}

func decodeSeries(data []byte) (series, error) {
	const size = 2 * fieldCount
	if len(data)%size != 1 || len(data)/size > maxPoints || data[0] > maxScale {
		return series{}, errors.New("history: malformed quality series")
	}
	s := series{scale: data[0], points: make([]point, len(data)/size)}
	_, err := binary.Decode(data[1:], binary.BigEndian, s.points)
	return s, err
}
