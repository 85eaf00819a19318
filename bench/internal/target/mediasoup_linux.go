package target

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/pion/webrtc/v4"

	irtp "github.com/sotto-edge/sotto/internal/media/rtp"
)

// MediasoupScript is the signaling server of bench/mediasoup, relative to the repository's root.
const MediasoupScript = "bench/mediasoup/server.ts"

// mediasoupProbeType is the payload type of mediasoup's bandwidth probes, which its SDP does not list.
const mediasoupProbeType = 127

// mediasoupServer is Node.js with its workers. It has the HTTP protocol of the pion SFU.
type mediasoupServer struct {
	*pionServer
	workers []int
}

// CheckMediasoup starts and stops a worker. It returns mediasoup's version, or an error that says
// what to install.
func CheckMediasoup(ctx context.Context, script string) (string, error) {
	if err := findMediasoup(script); err != nil {
		return "", err
	}
	out, err := exec.CommandContext(ctx, "node", script, "--check").Output()
	if exit, ok := errors.AsType[*exec.ExitError](err); ok {
		return "", fmt.Errorf("bench: mediasoup: %s", strings.TrimSpace(string(exit.Stderr)))
	}
	return strings.TrimSpace(string(out)), err
}

func findMediasoup(script string) error {
	if _, err := os.Stat(filepath.Join(filepath.Dir(script), "node_modules", "mediasoup")); err != nil {
		return fmt.Errorf("bench: mediasoup is not installed (run scripts/deps.sh compare in Sotto's repository): %w", err)
	}
	if _, err := exec.LookPath("node"); err != nil {
		return fmt.Errorf("bench: mediasoup needs Node.js 26: %w", err)
	}
	return nil
}

func startMediasoup(ctx context.Context, c Config) (Server, error) {
	if c.Profile != "" {
		return nil, errors.New("bench: mediasoup cannot be profiled")
	}
	if err := findMediasoup(c.Binary); err != nil {
		return nil, err
	}
	args := []string{c.Binary, "--media", c.Address.String(), "--workers", strconv.Itoa(c.Workers)}
	if c.TCP {
		args = append(args, "--tcp")
	}
	node, err := startHTTPPeer(ctx, exec.Command("node", args...))
	if err != nil {
		return nil, err
	}
	s := &mediasoupServer{pionServer: node}
	for line := range strings.Lines(node.Log()) {
		var pid int
		if _, err := fmt.Sscanf(line, "worker %d", &pid); err == nil {
			s.workers = append(s.workers, pid)
		}
	}
	if len(s.workers) != c.Workers {
		return nil, errors.Join(fmt.Errorf("bench: mediasoup reported %d of %d workers: %s", len(s.workers), c.Workers, node.Log()), node.Stop())
	}
	return s, nil
}

// Open implements Server.
func (s *mediasoupServer) Open(ctx context.Context) (Room, error) {
	room, err := s.pionServer.Open(ctx)
	return mediasoupRoom{room}, err
}

type mediasoupRoom struct{ Room }

// Join implements Room.
func (r mediasoupRoom) Join(ctx context.Context, cfg SeatConfig) (Seat, error) {
	cfg.extendEngine, cfg.probeType = registerSottoFeatures, mediasoupProbeType
	return r.Room.Join(ctx, cfg)
}

// registerSottoFeatures adds RTX and the further header extensions that Sotto's packets carry.
func registerSottoFeatures(e *webrtc.MediaEngine) error {
	rtx := webrtc.RTPCodecCapability{MimeType: webrtc.MimeTypeRTX, ClockRate: 90000, SDPFmtpLine: "apt=" + strconv.Itoa(pictureType)}
	errs := []error{e.RegisterCodec(webrtc.RTPCodecParameters{PayloadType: webrtc.PayloadType(offered.Repair), RTPCodecCapability: rtx}, webrtc.RTPCodecTypeVideo)}
	for _, uri := range []string{irtp.URIMID, irtp.URIAbsSendTime} {
		extension := webrtc.RTPHeaderExtensionCapability{URI: uri}
		errs = append(errs, e.RegisterHeaderExtension(extension, webrtc.RTPCodecTypeAudio), e.RegisterHeaderExtension(extension, webrtc.RTPCodecTypeVideo))
	}
	return errors.Join(errs...)
}
