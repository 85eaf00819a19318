package rtpleg

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/internal/media/rtp"
)

const (
	// VideoClockRate is the rate of the RTP timestamps of video.
	VideoClockRate = 90000
	// MaxVideoBitrate is the highest rate that a leg sends, in bit/s.
	MaxVideoBitrate = 4_000_000
	// MaxMacroblocks is the size of the largest frame, 1920×1080.
	MaxMacroblocks = 8160

	minVideoBitrate = 64_000
	// audioBitrate is the part of a session's bandwidth that is left for the audio.
	audioBitrate = 64_000
	// localLevel is H.264 level 3.1, or 1280×720 at 30 frames per second, which browsers declare.
	localLevel = 31
)

// VideoFormat is a negotiated payload format, with the limits of the peer's decoder.
type VideoFormat struct {
	Codec rtp.Codec // VP8 or H264
	// SingleNAL is H.264 packetization mode 0, which has no fragmentation (RFC 6184 §6.2).
	SingleNAL bool
	// Macroblocks bounds a frame, and MacroblockRate a second.
	Macroblocks, MacroblockRate int
	// ParameterSets is the peer's sprop-parameter-sets (RFC 6184 §8.1).
	ParameterSets string

	payloadType  uint8
	profileLevel [3]byte
	bitrate      int
}

var offeredVideoFormats = []VideoFormat{
	{Codec: rtp.VP8, payloadType: 96},
	{Codec: rtp.H264, payloadType: 97, profileLevel: [3]byte{0x42, 0xe0, localLevel}},
	{Codec: rtp.H264, payloadType: 98, profileLevel: [3]byte{0x42, 0xe0, localLevel}, SingleNAL: true},
}

// h264Levels has the limits of ITU-T H.264 table A-1, up to the first level that exceeds the leg's own.
var h264Levels = []struct{ level, macroblockRate, macroblocks, kbps int }{
	{10, 1485, 99, 64},
	{11, 3000, 396, 192},
	{12, 6000, 396, 384},
	{13, 11880, 396, 768},
	{20, 11880, 396, 2000},
	{21, 19800, 792, 4000},
	{22, 20250, 1620, 4000},
	{30, 40500, 1620, 10000},
	{31, 108000, 3600, 14000},
	{32, 216000, 5120, 20000},
	{40, 245760, 8192, 20000},
}

// findFormatValues returns the values of an attribute that apply to a payload type, without that type.
func (s *section) findFormatValues(name, payloadType string) (values []string) {
	for _, a := range s.attributes {
		if first, rest, _ := strings.Cut(a.value, " "); a.name == name && (first == payloadType || first == "*") {
			values = append(values, strings.TrimSpace(rest))
		}
	}
	return values
}

// parseVideoFormats returns the supported formats, the best first: browsers send VP8 by default, and
// their H.264 needs fragmentation.
func parseVideoFormats(s *section) (formats []VideoFormat) {
	var seen [128]bool
	for _, text := range s.formats {
		number, err := strconv.ParseUint(text, 10, 7)
		if err != nil || seen[number] || number >= 64 && number < firstDynamicPayloadType { // RFC 5761 §4
			continue
		}
		seen[number] = true
		f := VideoFormat{payloadType: uint8(number)}
		parameters := parseFormatParameters(s.findFormatValues("fmtp", text))
		switch strings.ToUpper(cmp.Or(s.findFormatValues("rtpmap", text)...)) {
		case "VP8/90000":
			f.applyVP8Parameters(parameters)
		case "H264/90000":
			f.applyH264Parameters(parameters)
		}
		if f.Codec != rtp.Unknown {
			formats = append(formats, f)
		}
	}
	slices.SortStableFunc(formats, func(a, b VideoFormat) int { return a.findIn(offeredVideoFormats) - b.findIn(offeredVideoFormats) })
	return formats
}

// findIn returns the index of the format with the same codec and packetization, or -1.
func (f *VideoFormat) findIn(formats []VideoFormat) int {
	return slices.IndexFunc(formats, func(other VideoFormat) bool { return other.Codec == f.Codec && other.SingleNAL == f.SingleNAL })
}

func parseFormatParameters(lines []string) map[string]string {
	parameters := map[string]string{}
	for pair := range strings.FieldsFuncSeq(strings.Join(lines, ";"), func(r rune) bool { return r == ';' || r == ' ' }) {
		name, value, _ := strings.Cut(pair, "=")
		parameters[strings.ToLower(name)] = value
	}
	return parameters
}

// parseBounded returns a number of at most limit, or 0 if the text is not a number.
func parseBounded(text string, limit int) int {
	n, _ := strconv.ParseUint(text, 10, 31)
	return min(int(n), limit)
}

// applyVP8Parameters implements RFC 7741 §6.1.
func (f *VideoFormat) applyVP8Parameters(p map[string]string) {
	f.Codec, f.bitrate = rtp.VP8, MaxVideoBitrate
	f.Macroblocks = cmp.Or(parseBounded(p["max-fs"], MaxMacroblocks), MaxMacroblocks)
	f.MacroblockRate = f.Macroblocks * cmp.Or(parseBounded(p["max-fr"], 60), 30)
}

// applyH264Parameters implements RFC 6184 §8.1. It leaves Codec unset for the interleaved mode, and for
// profiles other than Baseline and Constrained Baseline.
func (f *VideoFormat) applyH264Parameters(p map[string]string) {
	const baseline, main, extended, obeysBaseline = 0x42, 0x4d, 0x58, 0x80
	id, err := hex.DecodeString(cmp.Or(p["profile-level-id"], "42000a"))
	mode := cmp.Or(p["packetization-mode"], "0")
	if err != nil || len(id) != 3 || mode != "0" && mode != "1" {
		return
	}
	if isBaseline := id[0] == baseline || (id[0] == main || id[0] == extended) && id[1]&obeysBaseline != 0; !isBaseline {
		return
	}
	level, limits := int(id[2]), h264Levels[0]
	if higher, _ := hex.DecodeString(p["max-recv-level"]); len(higher) == 2 {
		level = max(level, int(higher[1]))
	} else if p["profile-level-id"] == "" && p["max-fs"] == "" { // the default, level 1, would admit no browser's video
		level = localLevel
	}
	for _, l := range h264Levels {
		if l.level <= level {
			limits = l
		}
	}
	f.Codec, f.SingleNAL, f.profileLevel, f.ParameterSets = rtp.H264, mode == "0", [3]byte(id), p["sprop-parameter-sets"]
	f.Macroblocks = max(min(limits.macroblocks, MaxMacroblocks), parseBounded(p["max-fs"], MaxMacroblocks))
	f.MacroblockRate = max(limits.macroblockRate, parseBounded(p["max-mbps"], 60*MaxMacroblocks))
	f.bitrate = 1000 * max(limits.kbps, parseBounded(p["max-br"], MaxVideoBitrate/1000))
}

// formatAttributes declares the local limits. An answer cannot raise the offer's level (RFC 6184 §8.2.2),
// so it extends a lower one by parameters.
func (f *VideoFormat) formatAttributes() string {
	if f.Codec == rtp.VP8 {
		return fmt.Sprintf("a=rtpmap:%d VP8/90000\r\na=fmtp:%[1]d max-fs=3600;max-fr=30\r\n", f.payloadType)
	}
	id, mode, extension := f.profileLevel, 1, ""
	if id[2] = min(id[2], localLevel); id[2] < localLevel {
		extension = ";max-fs=3600;max-mbps=108000;max-br=14000"
	}
	if f.SingleNAL {
		mode = 0
	}
	return fmt.Sprintf("a=rtpmap:%d H264/90000\r\na=fmtp:%[1]d profile-level-id=%x;packetization-mode=%d%s\r\n", f.payloadType, id, mode, extension)
}

// findVideoBitrate applies b=TIAS (RFC 3890), or else b=AS or b=CT, of the section and of the session.
func (s *section) findVideoBitrate() int {
	const unlimited = MaxVideoBitrate + audioBitrate
	parse := func(attributes []attribute) int {
		level := section{attributes: attributes}
		kbps := parseBounded(cmp.Or(level.findValue("b=as"), level.findValue("b=ct")), unlimited/1000)
		return cmp.Or(parseBounded(level.findValue("b=tias"), unlimited), 1000*kbps, unlimited)
	}
	return max(minVideoBitrate, min(parse(s.attributes), parse(s.inherited)-audioBitrate))
}

// The values of a=rtcp-fb that the leg supports (RFC 4585 §4.2, RFC 5104 §7.1).
const (
	feedbackNACK  = "nack"
	feedbackPLI   = "nack pli"
	feedbackFIR   = "ccm fir"
	feedbackTMMBR = "ccm tmmbr"
)

var supportedFeedback = []string{feedbackNACK, feedbackPLI, feedbackFIR, feedbackTMMBR}

// findFeedback disregards the profile, since endpoints also use feedback with RTP/AVP.
func (s *section) findFeedback(f VideoFormat) []string {
	declared := s.findFormatValues("rtcp-fb", strconv.Itoa(int(f.payloadType)))
	return slices.DeleteFunc(slices.Clone(supportedFeedback), func(kind string) bool { return !slices.Contains(declared, kind) })
}
