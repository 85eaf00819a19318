package sfu

import (
	"cmp"
	"encoding/base64"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/sotto-edge/sotto/internal/media/rtp"
	"github.com/sotto-edge/sotto/sfu/forward"
)

// maxOfferedTracks is the number of sources of each kind.
const maxOfferedTracks = 2

// CheckClientOffer returns why an offer could be accepted only in part or not at all (RFC 9725 §4.4.3). The direction is SendOnly for a
// publisher and RecvOnly for a viewer.
func CheckClientOffer(o *ClientOffer, direction Direction) error {
	publishes := direction == SendOnly
	var count [Video + 1]int
	for i := range o.Sections {
		cs := &o.Sections[i]
		if cs.Rejected || cs.Direction != direction && cs.Direction != SendRecv || cs.Kind != Audio && cs.Kind != Video {
			continue
		}
		if len(agreeCodecs(cs, publishes)) == 0 {
			return fmt.Errorf("%s m-section %.20q has no supported codec: it offers %s; the server supports %s",
				cs.Kind, cs.MID, describeCodecs(cs.Codecs), describeSupportedCodecs(cs.Kind))
		}
		if count[cs.Kind]++; publishes && count[cs.Kind] > maxOfferedTracks {
			return fmt.Errorf("more than %d %s tracks", maxOfferedTracks, cs.Kind)
		}
	}
	switch {
	case count[Audio]+count[Video] > 0:
		return nil
	case publishes:
		return errors.New("no m-section is sendonly or sendrecv; to receive media, use WHEP")
	}
	return errors.New("no m-section is recvonly or sendrecv; to send media, use WHIP")
}

// describeSupportedCodecs lists the codecs of a kind for an error message.
func describeSupportedCodecs(kind Kind) string {
	if kind == Audio {
		return fmt.Sprintf("%s/%d/%d", opus.Name, opus.ClockRate, opus.Channels)
	}
	var names []string
	for _, c := range videoCodecs {
		name := c.Name
		if key, value := findVariant(c); key != "" {
			name += " with " + key + "=" + value
		}
		names = append(names, name)
	}
	last := len(names) - 1
	return strings.Join(names[:last], ", ") + " and " + names[last]
}

// findVariant returns the name of the codec's rtp.CodecInfo.VariantParameter, and its value in c.
func findVariant(c PayloadFormat) (key, value string) {
	if key = rtp.Describe(rtp.ParseCodec(c.Name)).VariantParameter; key == "" {
		return "", ""
	}
	return key, formatParameter(c.FMTP, key)
}

// describeCodecs lists offered codecs for an error message, with the parameters that can make one unsupported.
func describeCodecs(codecs []PayloadFormat) string {
	const limit = 8
	var names []string
	for _, c := range codecs {
		name := fmt.Sprintf("%.20s/%d", c.Name, c.ClockRate)
		if key, value := findVariant(c); value != "" {
			name += fmt.Sprintf(" %s=%.8s", key, value)
		}
		if len(names) < limit && !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	if len(names) == 0 {
		return "no format with an rtpmap"
	}
	return strings.Join(names, ", ")
}

// checkSharedCodec returns an error if e has slots for the kind of p and none of them accepts its codec. p may be nil.
func checkSharedCodec(e *endpoint, p *publication) error {
	if p == nil || p.media == nil {
		return nil
	}
	var accepted []string
	for _, s := range e.slots {
		if s.kind != p.source.Kind() {
			continue
		}
		if s.acceptsCodec(p.media.Codec()) {
			return nil
		}
		for _, m := range s.codecs {
			if name := m.Codec.String(); !slices.Contains(accepted, name) {
				accepted = append(accepted, name)
			}
		}
	}
	if len(accepted) == 0 {
		return nil
	}
	return codecMismatchError(fmt.Sprintf("no %s codec is shared: the stream is %s and the viewer accepts %s",
		p.source.Kind(), p.media.Codec(), strings.Join(accepted, ", ")))
}

// codecMismatchError is an ErrUnsupportedCodec with a text of its own.
type codecMismatchError string

func (e codecMismatchError) Error() string { return string(e) }
func (codecMismatchError) Unwrap() error   { return ErrUnsupportedCodec }

// logUnsharedCodec logs a subscription that a WHEP viewer cannot receive. The viewer has no channel on which it could be told.
func logUnsharedCodec(e *endpoint, p *publication) {
	if !e.negotiation.clientOffers {
		return
	}
	if err := checkSharedCodec(e, p); err != nil {
		e.conf.node.log.Warn("sfu: a viewer cannot receive a track", slog.String("conference", e.conf.id), slog.String("viewer", string(e.id)),
			slog.String("track", string(p.id)), slog.Any("error", err))
	}
}

// agreeCodecs returns the supported codecs of an m-section, in the client's order and with its payload types. Of several formats of one
// codec it takes the one that most receivers support.
func agreeCodecs(cs *ClientSection, publishes bool) (out []PayloadFormat) {
	list := audioCodecs
	if cs.Kind == Video {
		list = videoCodecs
	}
	var ranks []int
	for _, c := range cs.Codecs {
		i := slices.IndexFunc(list, func(o PayloadFormat) bool { return strings.EqualFold(o.Name, c.Name) && o.ClockRate == c.ClockRate })
		rank := rankFormat(c, publishes)
		if i < 0 || rank == 0 {
			continue
		}
		agreed := list[i]
		agreed.PayloadType, agreed.RTX, agreed.FMTP = c.PayloadType, c.RTX, answerParameters(c, publishes)
		agreed.Feedback = nil
		for _, f := range list[i].Feedback {
			if slices.Contains(c.Feedback, f) {
				agreed.Feedback = append(agreed.Feedback, f)
			}
		}
		switch k := slices.IndexFunc(out, func(o PayloadFormat) bool { return o.Name == agreed.Name }); {
		case k < 0:
			out, ranks = append(out, agreed), append(ranks, rank)
		case rank > ranks[k]:
			out[k], ranks[k] = agreed, rank
		}
	}
	return out
}

// rankFormat ranks a format of a codec by its parameters; 0 means unsupported.
func rankFormat(c PayloadFormat, publishes bool) int {
	codec := rtp.ParseCodec(c.Name)
	key, variant := findVariant(c)
	supported := key == "" || cmp.Or(variant, "0") == formatParameter(rtp.Describe(codec).FMTP, key) // each defaults to 0
	switch {
	case codec == rtp.H264 && supported && strings.HasPrefix(strings.ToLower(formatParameter(c.FMTP, "profile-level-id")), "42e0"):
		return 3 // Constrained Baseline, which all browsers decode
	case supported:
		return 2
	case codec == rtp.H264 && publishes && cmp.Or(variant, "0") == "0":
		return 1 // packetization mode 0 is a subset of mode 1 (RFC 6184 §5.4): it can be forwarded, but not produced
	}
	return 0
}

// answerParameters returns the fmtp that answers c. The sprop- parameters describe what the offerer sends and are not repeated. Opus is
// stereo in the direction of the media if the client declares it (RFC 7587 §6.1).
func answerParameters(c PayloadFormat, publishes bool) string {
	var kept []string
	for f := range strings.SplitSeq(c.FMTP, ";") {
		if f = strings.TrimSpace(f); f != "" && !strings.HasPrefix(strings.ToLower(f), "sprop-") {
			kept = append(kept, f)
		}
	}
	if rtp.ParseCodec(c.Name) == rtp.Opus {
		stereo := formatParameter(c.FMTP, "stereo")
		switch {
		case publishes && stereo == "" && formatParameter(c.FMTP, "sprop-stereo") == "1":
			kept = append(kept, "stereo=1")
		case !publishes && stereo == "1":
			kept = append(kept, "sprop-stereo=1")
		}
	}
	return strings.Join(kept, ";")
}

// offeredParameterSets returns the NAL units in the sprop-parameter-sets of the agreed H.264 format (RFC 6184 §8.1). It skips malformed
// ones, because the stream may also carry them in band.
func offeredParameterSets(offered []PayloadFormat, agreed []forward.CodecMap) (units [][]byte) {
	for _, c := range offered {
		if !slices.ContainsFunc(agreed, func(m forward.CodecMap) bool { return m.Codec == rtp.H264 && m.PayloadType == c.PayloadType }) {
			continue
		}
		for text := range strings.SplitSeq(formatParameter(c.FMTP, "sprop-parameter-sets"), ",") {
			if unit, err := base64.RawStdEncoding.DecodeString(strings.Trim(text, `= "`)); err == nil && len(unit) > 0 {
				units = append(units, unit)
			}
		}
	}
	return units
}

// formatParameter returns the value of an fmtp parameter, or "".
func formatParameter(fmtp, name string) string {
	for f := range strings.SplitSeq(fmtp, ";") {
		if key, value, _ := strings.Cut(f, "="); strings.EqualFold(strings.TrimSpace(key), name) {
			return strings.TrimSpace(value)
		}
	}
	return ""
}
