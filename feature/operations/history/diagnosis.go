package history

import (
	"cmp"
	"math"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/sfu"
)

// A sample at or beyond one of these limits counts toward a cause. See docs/administer/meeting-history.md.
const (
	lossLimit      = 0.03
	roundTripLimit = 300 * time.Millisecond
	jitterLimit    = 40 * time.Millisecond
	scoreLimit     = 3.5

	maxPaths = 10
)

// The causes with rules of their own. adminops.QualityFinding lists all.
const (
	causeUnconnected     = "unconnected"
	causeInterrupted     = "interrupted"
	causeUplinkLimited   = "uplinkLimited"
	causeDownlinkLimited = "downlinkLimited"
	causeOthers          = "others"
)

// summary holds sums over all samples, so the summaries of a participant's segments add up.
type summary struct {
	Samples int                  `json:"samples"`
	Scored  int64                `json:"scored"`
	Sums    [fieldCount]int64    `json:"sums"` // of the samples with a media connection
	Causes  map[string]evidence  `json:"causes,omitempty"`
	Paths   []adminops.MediaPath `json:"paths,omitempty"`
}

type evidence struct {
	Samples int     `json:"samples"`
	Sum     float64 `json:"sum,omitempty"`
}

func (s *summary) addEvidence(cause string, e evidence) {
	if s.Causes == nil {
		s.Causes = map[string]evidence{}
	}
	s.Causes[cause] = evidence{s.Causes[cause].Samples + e.Samples, s.Causes[cause].Sum + e.Sum}
}

// addPath keeps the first changes and the latest.
func (s *summary) addPath(path adminops.MediaPath) {
	if n := len(s.Paths); n == 0 || s.Paths[n-1].Node != path.Node || s.Paths[n-1].Transport != path.Transport {
		s.Paths = append(s.Paths[:min(n, maxPaths-1)], path)
	}
}

func (s *summary) wasConnected() bool { return s.Sums[fieldSamples] > 0 }

// addOutage counts a sample without a media connection.
func (s *summary) addOutage() {
	cause := causeUnconnected
	if s.wasConnected() {
		cause = causeInterrupted
	}
	s.Samples++
	s.addEvidence(cause, evidence{Samples: 1})
}

func (s *summary) addMeasurement(e sfu.EndpointInfo) {
	s.Samples++
	for i, field := range newPoint(e) {
		s.Sums[i] += int64(field)
	}
	score, path, roundTrip := e.Quality.Score, e.Quality.Path, time.Duration(e.RoundTripNS)
	if score > 0 {
		s.Scored++
	}
	explained := false
	check := func(cause string, present bool, value float64) {
		if present {
			explained = true
			s.addEvidence(cause, evidence{1, value})
		}
	}
	check("uplinkLoss", path.UplinkLoss >= lossLimit, path.UplinkLoss)
	check("downlinkLoss", path.DownlinkLoss >= lossLimit, path.DownlinkLoss)
	check("latency", roundTrip >= roundTripLimit, roundTrip.Seconds())
	check("jitter", path.UplinkJitter >= jitterLimit, path.UplinkJitter.Seconds()) // that of the downlink may be the sender's
	check(causeUplinkLimited, path.UplinkLimited, 0)
	check(causeDownlinkLimited, path.DownlinkLimited, 0)
	check(causeOthers, !explained && score > 0 && score <= scoreLimit, 0)
}

// merge adds a later segment.
func (s *summary) merge(other summary) {
	for cause, e := range other.Causes {
		if cause == causeUnconnected && s.wasConnected() {
			cause = causeInterrupted
		}
		s.addEvidence(cause, e)
	}
	s.Samples, s.Scored = s.Samples+other.Samples, s.Scored+other.Scored
	for i, sum := range other.Sums {
		s.Sums[i] += sum
	}
	for _, path := range other.Paths {
		s.addPath(path)
	}
}

// isSignificant reports whether a cause lasted long enough to be noticed.
func (s *summary) isSignificant(cause string, samples int) bool {
	switch cause {
	case causeInterrupted:
		return true
	case causeUnconnected:
		return samples >= 3
	case causeUplinkLimited, causeDownlinkLimited: // every call starts at a low resolution
		return samples >= 6 && samples*10 >= s.Samples
	}
	return samples >= 6 || samples >= 2 && samples*20 >= s.Samples
}

// diagnose rates the participant's own connection, and lists the causes of bad quality.
func (s *summary) diagnose() (rating string, findings []adminops.QualityFinding) {
	rating, findings = "good", []adminops.QualityFinding{}
	if !s.wasConnected() {
		rating = "unknown"
	}
	for cause, e := range s.Causes {
		if !s.isSignificant(cause, e.Samples) {
			continue
		}
		findings = append(findings, adminops.QualityFinding{
			Cause: cause, Seconds: e.Samples * int(sampleInterval/time.Second), Value: math.Round(1e3*e.Sum/float64(e.Samples)) / 1e3,
		})
		switch {
		case cause == causeOthers || rating == "poor":
		case e.Samples*4 >= s.Samples && cause != causeUplinkLimited && cause != causeDownlinkLimited:
			rating = "poor"
		default:
			rating = "fair"
		}
	}
	slices.SortFunc(findings, func(a, b adminops.QualityFinding) int {
		return cmp.Or(b.Seconds-a.Seconds, cmp.Compare(a.Cause, b.Cause))
	})
	return rating, findings
}

func (s *summary) computeMean() adminops.QualityValues {
	var mean point
	for i, sum := range s.Sums {
		mean[i] = quantize(float64(sum) / float64(max(1, s.Sums[fieldSamples])))
	}
	mean[fieldScore] = quantize(float64(s.Sums[fieldScore]) / float64(max(1, s.Scored)))
	return mean.describe()
}
