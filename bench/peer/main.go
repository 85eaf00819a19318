// Command peer is a minimal pion/webrtc SFU, used as a baseline in comparisons. It creates a
// TrackLocalStaticRTP for each incoming track and adds it to the PeerConnection of each subscriber.
// Only pion code runs on its packet path.
//
// By default it uses pion's default interceptors and one socket per connection; with -bare it uses
// no interceptors and one shared socket. It listens on loopback only and has no authentication.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"os/signal"
	"sync"
	"syscall"
	"time"

	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

func main() {
	var o options
	listen := flag.String("listen", "127.0.0.1:0", "address of the HTTP side")
	profile := flag.String("cpu-profile", "", "file for CPU profiles, which SIGUSR2 begins and ends")
	flag.BoolVar(&o.bare, "bare", false, "without interceptors, and with one socket for all connections")
	flag.TextVar(&o.media, "media", netip.AddrFrom4([4]byte{127, 0, 0, 1}), "IPv4 address on which media is received")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := serve(ctx, *listen, *profile, o, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, "peer:", err)
		os.Exit(1)
	}
}

// farewell is how long requests under way have to end.
const farewell = time.Second

// serve runs until the context ends. The address is printed once it can be called.
func serve(ctx context.Context, listen, profile string, o options, out io.Writer) error {
	s, err := newServer(o)
	if err != nil {
		return err
	}
	l, err := net.Listen("tcp", listen)
	if err != nil {
		return errors.Join(err, s.close())
	}
	var work sync.WaitGroup
	failed := make(chan error, 2)
	ctx, stop := context.WithCancel(ctx)
	if profile != "" {
		run := obs.CPUProfile(profile, slog.New(slog.NewTextHandler(os.Stderr, nil)))
		work.Go(func() { failed <- run(ctx) })
	}
	h := &http.Server{Handler: s.handler(), ReadHeaderTimeout: 10 * time.Second}
	work.Go(func() { failed <- h.Serve(l) })
	if _, err = fmt.Fprintf(out, "http://%s\n", l.Addr()); err == nil {
		select {
		case <-ctx.Done():
		case err = <-failed:
		}
	}
	stop()
	timed, cancel := context.WithTimeout(context.Background(), farewell)
	defer cancel()
	if h.Shutdown(timed) != nil {
		_ = h.Close()
	}
	work.Wait()
	return errors.Join(err, s.close())
}
