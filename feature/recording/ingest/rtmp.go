package ingest

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"strings"
	"syscall"
	"time"

	"github.com/bluenviron/gortmplib"

	"github.com/sotto-edge/sotto/feature/recording/compose"
	"github.com/sotto-edge/sotto/feature/recording/streamlink"
	"github.com/sotto-edge/sotto/internal/net/budget"
	"github.com/sotto-edge/sotto/internal/storage/secretfile"
	"github.com/sotto-edge/sotto/internal/system/run"
	"github.com/sotto-edge/sotto/signaling/wire"
)

const handshakeTimeout = 10 * time.Second

const tlsHandshakeRecord = 0x16

// rtmpServer accepts RTMP, and RTMPS on the same port.
type rtmpServer struct {
	owner    *Server
	listener net.Listener
}

func (r *rtmpServer) serve(ctx context.Context) {
	for {
		conn, err := r.listener.Accept()
		if err != nil {
			if !run.Sleep(ctx, 100*time.Millisecond) {
				return
			}
			continue
		}
		r.owner.running.Go(func() {
			defer conn.Close()
			defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
			if err := r.serveConn(ctx, conn); err != nil && !errors.Is(err, io.EOF) { // a health check sends nothing
				r.owner.noteRefusal("rtmp", fmt.Errorf("%s: %w", conn.RemoteAddr(), err))
			}
		})
	}
}

// serveConn returns an error if it refuses the connection.
func (r *rtmpServer) serveConn(ctx context.Context, conn net.Conn) error {
	stream, e, err := r.authorize(ctx, conn)
	if err != nil {
		return err
	}
	if err := r.owner.add(e); err != nil {
		_ = stream.RejectAction() // the connection is closed in any case
		return err
	}
	defer r.owner.remove(e)
	defer context.AfterFunc(e.ctx, func() { _ = conn.Close() })()
	if err = receiveStream(conn, stream, e); errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) {
		err = errDisconnected
	}
	e.end(err)
	return nil
}

// receiveStream returns why the stream has ended. The limits of Server.add also bound the
// processes that look for ffmpeg.
func receiveStream(conn net.Conn, stream *gortmplib.ServerConn, e *encoder) (err error) {
	defer recoverParser(&err)
	ffmpeg, err := compose.FindFFmpeg(e.ctx)
	if err != nil {
		_ = stream.RejectAction() // the connection is closed in any case
		return err
	}
	e.tracks.Go(e.attend)
	demuxer := &flvDemuxer{encoder: e, ffmpeg: ffmpeg}
	_ = conn.SetDeadline(time.Now().Add(silenceTimeout)) // on a busy machine, finding ffmpeg outlasts the handshake's
	for err = stream.AcceptAction(); err == nil; {
		_ = conn.SetDeadline(time.Now().Add(silenceTimeout)) // on a closed connection, Read fails too
		message, failure := stream.Read()
		if err = failure; err == nil {
			err = demuxer.write(message)
		} else if strings.Contains(err.Error(), "codec") { // the library has no error value for it
			err = fmt.Errorf("%w: %w", err, errCodecs)
		}
	}
	return err
}

// recoverParser keeps a panic of the libraries, which parse what anyone sends, from ending the other
// encoders and streams.
func recoverParser(err *error) {
	if recover() != nil {
		*err = errors.New("malformed RTMP")
	}
}

// authorize performs the handshake, and has the appliance verify the stream key.
func (r *rtmpServer) authorize(ctx context.Context, conn net.Conn) (_ *gortmplib.ServerConn, _ *encoder, err error) {
	counted := budget.Find(conn)
	defer recoverParser(&err)
	_ = conn.SetDeadline(time.Now().Add(handshakeTimeout)) // on a closed connection, Read fails too
	if conn, err = r.negotiateTLS(bufferedConn{conn, bufio.NewReader(conn)}); err != nil {
		return nil, nil, err
	}
	guard := &chunkGuard{Conn: conn, counted: counted, awaitsKey: true}
	stream := &gortmplib.ServerConn{RW: guard}
	if err := stream.Initialize(); err != nil {
		return nil, nil, fmt.Errorf("RTMP handshake: %.80s", err)
	}
	if stream.AcceptConn() != nil || !stream.Publish { // that error may quote the key
		return nil, nil, errors.New("the client did not publish a stream")
	}
	e := &encoder{protocol: "rtmp"}
	credentials, err := parseStreamURL(stream.URL)
	if err == nil {
		err = r.owner.cfg.Link.Call(ctx, streamlink.EncoderPath, credentials, &e.Encoder)
	}
	if err != nil {
		_ = stream.RejectAction() // the connection is closed in any case
		return nil, nil, err
	}
	counted.Release()
	guard.awaitsKey = false
	e.Screen = stream.URL.Query().Get("source") == string(wire.Screen)
	return stream, e, nil
}

type bufferedConn struct {
	net.Conn
	reader *bufio.Reader
}

func (c bufferedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }

func (r *rtmpServer) negotiateTLS(conn bufferedConn) (net.Conn, error) {
	first, err := conn.reader.Peek(1)
	if err != nil || first[0] != tlsHandshakeRecord {
		return conn, err
	}
	cfg := &r.owner.cfg
	if cfg.CertFile == "" {
		return nil, errors.New("RTMPS needs streaming.ingest_cert_file")
	}
	certificate, err := secretfile.LoadKeyPair(cfg.CertFile, cfg.KeyFile)
	if err != nil {
		return nil, fmt.Errorf("streaming.ingest_cert_file: %w", err)
	}
	return tls.Server(conn, &tls.Config{Certificates: []tls.Certificate{certificate}}), nil
}

// parseStreamURL reads /ROOM/TOKEN, with an optional query.
func parseStreamURL(u *url.URL) (streamlink.Credentials, error) {
	segments := strings.FieldsFunc(u.Path, func(r rune) bool { return r == '/' })
	if len(segments) != 2 {
		return streamlink.Credentials{}, errors.New("the URL must have the form rtmp://HOST/ROOM/KEY; `sotto ctl stream-keys create` prints the server and the key")
	}
	return streamlink.Credentials{Room: segments[0], Token: segments[1], Name: u.Query().Get("name")}, nil
}
