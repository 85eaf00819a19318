package rtpleg

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/sotto-edge/sotto/internal/media/codec"
)

const (
	// telephoneEvent is the encoding name of DTMF events (RFC 4733 §7.1.1).
	telephoneEvent codec.Codec = "telephone-event"
	// comfortNoisePayloadType is that of RFC 3389. Some peers send it without negotiation.
	comfortNoisePayloadType = 13
	firstDynamicPayloadType = 96
)

// format is an RTP payload format that the leg supports.
type format struct {
	payloadType uint8
	codec       codec.Codec
	clockRate   int
}

// defaultFormats holds the static payload types of RFC 3551 §6 and the dynamic ones of an offer.
var defaultFormats = []format{
	{0, codec.PCMU, 8000},
	{8, codec.PCMA, 8000},
	{9, codec.G722, 8000},
	{111, codec.Opus, 48000},
	{101, telephoneEvent, 8000},
	{110, telephoneEvent, 48000},
}

func (f format) isAudio() bool { return f.codec != telephoneEvent }

func (f format) formatAttributes() string {
	switch f.codec {
	case codec.Opus:
		return fmt.Sprintf("a=rtpmap:%d opus/48000/2\r\na=fmtp:%[1]d maxplaybackrate=16000;sprop-maxcapturerate=16000;useinbandfec=1\r\n", f.payloadType)
	case telephoneEvent:
		return fmt.Sprintf("a=rtpmap:%d telephone-event/%d\r\na=fmtp:%[1]d 0-15\r\n", f.payloadType, f.clockRate)
	}
	return fmt.Sprintf("a=rtpmap:%d %s/%d\r\n", f.payloadType, f.codec, f.clockRate)
}

func findFormat(formats []format, payloadType uint8) (format, bool) {
	for _, f := range formats {
		if f.payloadType == payloadType {
			return f, true
		}
	}
	return format{}, false
}

// parseFormats returns the section's telephone events and allowed codecs, in the section's order.
func parseFormats(s *section, allowed []codec.Codec) (formats []format) {
	encodings := map[string]string{}
	for _, value := range s.findValues("rtpmap") {
		if fields := strings.Fields(value); len(fields) == 2 {
			encodings[fields[0]] = fields[1]
		}
	}
	for _, text := range s.formats {
		number, err := strconv.ParseUint(text, 10, 7)
		if err != nil || number >= 64 && number < firstDynamicPayloadType { // these look like RTCP (RFC 5761 §4)
			continue
		}
		f, ok := findFormat(defaultFormats, uint8(number))
		if encoding, mapped := encodings[text]; mapped || number >= firstDynamicPayloadType {
			f, ok = parseEncoding(uint8(number), encoding)
		}
		if ok && (!f.isAudio() || slices.Contains(allowed, f.codec)) && !slices.Contains(formats, f) {
			formats = append(formats, f)
		}
	}
	return formats
}

// parseEncoding parses a value such as "PCMU/8000/1".
func parseEncoding(payloadType uint8, encoding string) (format, bool) {
	name, rest, _ := strings.Cut(encoding, "/")
	rateText, channels, _ := strings.Cut(rest, "/")
	rate, _ := strconv.Atoi(rateText)
	if strings.EqualFold(name, string(telephoneEvent)) {
		return format{payloadType, telephoneEvent, rate}, rate > 0
	}
	c, err := codec.Parse(name)
	if c == codec.G722 && rate == codec.Wideband { // a common mistake; the RTP clock is still 8000 Hz
		rate = c.ClockRate()
	}
	return format{payloadType, c, rate}, err == nil && rate == c.ClockRate() && (c == codec.Opus || channels == "" || channels == "1")
}

// selectPreferredFormat returns the audio format whose codec comes first in order. There must be one.
func selectPreferredFormat(formats []format, order []codec.Codec) format {
	audio := slices.DeleteFunc(slices.Clone(formats), func(f format) bool { return !f.isAudio() })
	return slices.MinFunc(audio, func(a, b format) int { return slices.Index(order, a.codec) - slices.Index(order, b.codec) })
}

// selectAnswerFormats returns the audio format and one telephone event, at its clock rate if offered.
func selectAnswerFormats(audio format, offered []format) []format {
	i := slices.IndexFunc(offered, func(f format) bool { return !f.isAudio() && f.clockRate == audio.clockRate })
	if i < 0 {
		i = slices.IndexFunc(offered, func(f format) bool { return !f.isAudio() })
	}
	if i < 0 {
		return []format{audio}
	}
	return []format{audio, offered[i]}
}

// mergeReceiveFormats returns the formats that the sender of an answer may use. It should send with the
// payload types of the offer (RFC 3264 §6.1), but some use their own. Where the two give one type different
// meanings, the offer's holds unless the answer declines that format.
func mergeReceiveFormats(offered, answered []format) []format {
	kept := slices.DeleteFunc(slices.Clone(offered), func(f format) bool {
		_, isReused := findFormat(answered, f.payloadType)
		return isReused && !slices.ContainsFunc(answered, func(a format) bool { return a.codec == f.codec && a.clockRate == f.clockRate })
	})
	return append(kept, answered...)
}

// completeFormats returns the given formats, followed by the missing allowed codecs and their
// telephone events. A payload type in use keeps its meaning (RFC 3264 §8.3.2).
func completeFormats(formats []format, allowed []codec.Codec) []format {
	formats = slices.Clone(formats)
	add := func(c codec.Codec, clockRate int) {
		matches := func(f format) bool { return f.codec == c && f.clockRate == clockRate }
		if slices.ContainsFunc(formats, matches) {
			return
		}
		f := defaultFormats[slices.IndexFunc(defaultFormats, matches)]
		for next := uint8(firstDynamicPayloadType); ; next++ {
			if _, taken := findFormat(formats, f.payloadType); !taken {
				break
			}
			f.payloadType = next
		}
		formats = append(formats, f)
	}
	for _, c := range allowed {
		add(c, c.ClockRate())
	}
	for _, c := range allowed {
		add(telephoneEvent, c.ClockRate())
	}
	return formats
}
