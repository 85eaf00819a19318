package client

import (
	"errors"
	"fmt"
	"strconv"

	"github.com/pion/interceptor"
	"github.com/pion/interceptor/pkg/nack"
	"github.com/pion/interceptor/pkg/report"
	"github.com/pion/interceptor/pkg/twcc"
	"github.com/pion/logging"
	"github.com/pion/rtp"
	"github.com/pion/webrtc/v4"

	irtp "github.com/sotto-edge/sotto/internal/media/rtp"
)

var videoFeedback = []webrtc.RTCPFeedback{
	{Type: "nack"}, {Type: "nack", Parameter: "pli"}, {Type: "ccm", Parameter: "fir"}, {Type: "transport-cc"},
}

// describeCodec returns a codec's row of the table in pion's terms. The payload type is the server's.
func describeCodec(c irtp.Codec) webrtc.RTPCodecParameters {
	info, feedback := irtp.Describe(c), videoFeedback
	if info.Kind == irtp.KindAudio {
		feedback = []webrtc.RTCPFeedback{{Type: "transport-cc"}}
	}
	return webrtc.RTPCodecParameters{PayloadType: webrtc.PayloadType(info.PayloadType), RTPCodecCapability: webrtc.RTPCodecCapability{
		MimeType: info.Kind.String() + "/" + info.Name, ClockRate: info.ClockRate, Channels: info.Channels, SDPFmtpLine: info.FMTP, RTCPFeedback: feedback,
	}}
}

// describeWithRTX returns a codec and, if it has one, its retransmission format (RFC 4588 §8.1).
func describeWithRTX(c irtp.Codec) []webrtc.RTPCodecParameters {
	info, formats := irtp.Describe(c), []webrtc.RTPCodecParameters{describeCodec(c)}
	if info.RTX == 0 {
		return formats
	}
	return append(formats, webrtc.RTPCodecParameters{PayloadType: webrtc.PayloadType(info.RTX), RTPCodecCapability: webrtc.RTPCodecCapability{
		MimeType: webrtc.MimeTypeRTX, ClockRate: info.ClockRate, SDPFmtpLine: "apt=" + strconv.Itoa(int(info.PayloadType)),
	}})
}

// register registers the codecs and header extensions with pion. RED is only received, and only
// Stream.ReadFrame unpacks it.
func register(e *webrtc.MediaEngine, withRED bool) error {
	var errs []error
	if withRED {
		errs = append(errs, e.RegisterCodec(describeCodec(irtp.RED), webrtc.RTPCodecTypeAudio))
	}
	for c := range irtp.Codecs() {
		if c == irtp.RED {
			continue
		}
		for _, p := range describeWithRTX(c) {
			errs = append(errs, e.RegisterCodec(p, webrtc.NewRTPCodecType(c.Kind().String())))
		}
	}
	for _, x := range []struct {
		uri          string
		audio, video bool
	}{
		{irtp.URIMID, true, true},
		{irtp.URIRID, false, true},
		{irtp.URIRepairedRID, false, true},
		{irtp.URITransportCC, true, true},
		{irtp.URIAbsSendTime, true, true},
		{irtp.URIAudioLevel, true, false},
		{irtp.URIVideoOrientation, false, true},
		{irtp.URIDependencyDescriptor, false, true},
	} {
		capability := webrtc.RTPHeaderExtensionCapability{URI: x.uri}
		if x.audio {
			errs = append(errs, e.RegisterHeaderExtension(capability, webrtc.RTPCodecTypeAudio))
		}
		if x.video {
			errs = append(errs, e.RegisterHeaderExtension(capability, webrtc.RTPCodecTypeVideo))
		}
	}
	return errors.Join(errs...)
}

// intercept builds the chain of pion's interceptors. The first is nearest to the wire: a retransmission gets its own transport-wide
// number, and its rid becomes a repaired rid.
func intercept(r *interceptor.Registry, log logging.LoggerFactory, feedback bool) error {
	numbers, err := twcc.NewHeaderExtensionInterceptor()
	if err != nil {
		return err
	}
	responder, err := nack.NewResponderInterceptor(nack.WithResponderLoggerFactory(log))
	if err != nil {
		return err
	}
	senders, err := report.NewSenderInterceptor(report.WithSenderLoggerFactory(log))
	if err != nil {
		return err
	}
	r.Add(numbers)
	r.Add(&repairs{})
	r.Add(responder)
	r.Add(senders)
	if !feedback {
		return nil
	}
	// Not pion's generator of NACKs: it does not see what came by retransmission, and asks for it again and again. Slots do it.
	receivers, err := report.NewReceiverInterceptor(report.WithReceiverLoggerFactory(log))
	if err != nil {
		return err
	}
	arrivals, err := twcc.NewSenderInterceptor(twcc.WithLoggerFactory(log))
	if err != nil {
		return err
	}
	r.Add(receivers)
	r.Add(arrivals)
	return nil
}

// repairs is the interceptor that names the layer which a retransmission repairs. pion's responder repeats the header of
// the original, but the retransmission stream has the layer in another extension (RFC 8852 §3.2).
type repairs struct{ interceptor.NoOp }

// NewInterceptor implements interceptor.Factory.
func (*repairs) NewInterceptor(string) (interceptor.Interceptor, error) { return &repairs{}, nil }

// BindLocalStream implements interceptor.Interceptor.
func (*repairs) BindLocalStream(info *interceptor.StreamInfo, next interceptor.RTPWriter) interceptor.RTPWriter {
	var rid, repaired uint8
	for _, x := range info.RTPHeaderExtensions {
		switch x.URI {
		case irtp.URIRID:
			rid = uint8(x.ID)
		case irtp.URIRepairedRID:
			repaired = uint8(x.ID)
		}
	}
	if info.SSRCRetransmission == 0 {
		return next
	}
	return interceptor.RTPWriterFunc(func(h *rtp.Header, payload []byte, a interceptor.Attributes) (int, error) {
		if h.SSRC != info.SSRCRetransmission {
			return next.Write(h, payload, a)
		}
		own := h.Clone()
		if layer := own.GetExtension(rid); rid != 0 && repaired != 0 && layer != nil {
			if err := errors.Join(own.DelExtension(rid), own.SetExtension(repaired, layer)); err != nil {
				return 0, fmt.Errorf("client: retransmission: %w", err)
			}
		}
		return next.Write(&own, payload, a)
	})
}
