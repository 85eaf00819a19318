package compose

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"
)

// flushTimeout is how long the encoder gets to end the stream in order.
const flushTimeout = 3 * time.Second

// ErrDestination means that the encoder could not write to the destination.
var ErrDestination = errors.New("the destination refused the stream or is unreachable")

// Stream sends the output to an RTMP URL, or as HLS into the directory at an absolute path, until
// the context ends or the destination fails. It may then be called again. It calls started once the
// destination has accepted media. Errors may quote the destination.
func (l *Live) Stream(ctx context.Context, destination string, started func()) error {
	ffmpeg := *l.ffmpeg
	output, options, err := describeOutput(destination)
	if err != nil {
		return fmt.Errorf("%w: %w", ErrDestination, err)
	}
	ffmpeg.stdin = options
	encoding, kill := context.WithCancel(context.WithoutCancel(ctx))
	defer kill()
	e, err := ffmpeg.startEncoder(encoding, sync.OnceFunc(started), append([]string{"-tune", "zerolatency"}, output...)...)
	if err != nil {
		return err
	}
	defer context.AfterFunc(ctx, func() { time.AfterFunc(flushTimeout, kill) })()
	l.render(ctx, e)
	if err := e.close(); ctx.Err() == nil {
		return errors.Join(ErrDestination, err)
	}
	return nil
}

// describeOutput returns the encoder's arguments and the options for its standard input. The path of
// an RTMP URL is among the latter, because it has the key and every user can read a command line.
func describeOutput(destination string) (args []string, options string, err error) {
	if filepath.IsAbs(destination) {
		return []string{
			"-hls_time", "2", "-hls_list_size", "6", "-hls_flags", "delete_segments+temp_file", "-hls_start_number_source", "epoch",
			"-f", "hls", "-y", filepath.Join(destination, "index.m3u8"),
		}, "", os.MkdirAll(destination, 0o755)
	}
	args = []string{"-rw_timeout", "15000000", "-flvflags", "no_duration_filesize", "-f", "flv"}
	if strings.HasPrefix(destination, "rtmps:") {
		args = append(args, "-tls_verify", "1")
	}
	server, app, stream := splitRTMP(destination)
	for _, option := range [][2]string{{"rtmp_app", app}, {"rtmp_playpath", stream}} {
		if option[1] != "" { // ffmpeg refuses an empty value
			options += option[0] + "=" + option[1] + "\n"
		}
	}
	return append(args, "-fpre", "/dev/stdin", server), options, nil
}

// splitRTMP splits a URL as ffmpeg does: the application has one or two segments of the path, and
// the rest names the stream. A path of one segment is the application.
func splitRTMP(url string) (server, app, stream string) {
	scheme, rest, _ := strings.Cut(url, "://")
	host, path, _ := strings.Cut(rest, "/")
	app, stream, _ = strings.Cut(path, "/")
	if instance, name, ok := strings.Cut(stream, "/"); ok && !strings.Contains(instance, "?") { // not a slash in a query
		app, stream = app+"/"+instance, name
	}
	return scheme + "://" + host + "/", app, stream
}
