package httpserver

import (
	"bufio"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/sotto-edge/sotto/internal/net/budget"
)

// withDeadlines moves the read and write deadlines of each request forward as data flows, and
// charges the request to its connection's budget.
func withDeadlines(next http.Handler, timeouts *Timeouts) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		out := &response{ResponseWriter: w, control: http.NewResponseController(w), timeouts: timeouts, http2: r.ProtoMajor == 2}
		defer out.finish()
		out.disarmWrite()
		if !out.openAccount(r) {
			out.complete()
			return
		}
		r = r.WithContext(budget.NewContext(r.Context(), &out.meter.Request)) // a copy: net/http inspects the type of the original body
		if r.Body != http.NoBody {
			out.pauseRead()
			r.Body = &body{ReadCloser: r.Body, response: out, credit: bodyTimeout}
		}
		next.ServeHTTP(out, r)
		out.complete()
	})
}

// response is a ResponseWriter whose writes time out. Errors from setting a deadline are ignored:
// they mean that the connection is closed, which the next read or write reports.
type response struct {
	http.ResponseWriter
	control  *http.ResponseController
	timeouts *Timeouts
	http2    bool
	timedOut bool
	meter    meter
	// The status is held back until the body begins, so that an eviction can still replace it.
	status     int
	headerSent bool

	mu       sync.Mutex // A reverse proxy may still read the body after the handler has returned.
	released bool       // The handler has returned or hijacked the connection.
}

// Unwrap is for http.ResponseController.
func (w *response) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// WriteHeader implements http.ResponseWriter. Informational headers are sent at once.
func (w *response) WriteHeader(status int) {
	if status < http.StatusOK {
		w.armWrite()
		defer w.disarmWrite()
		w.ResponseWriter.WriteHeader(status)
	} else if w.status == 0 {
		w.status = status
	}
}

// sendHeader passes the status on, unless the request has been evicted.
func (w *response) sendHeader() error {
	if w.meter.evicted.Load() {
		return errEvicted
	}
	if !w.headerSent && w.status != 0 {
		w.ResponseWriter.WriteHeader(w.status)
	}
	w.headerSent = true
	return nil
}

// Write implements http.ResponseWriter.
func (w *response) Write(p []byte) (written int, err error) {
	defer w.disarmWrite()
	w.meter.chargeWrite(len(p))
	w.meter.writing.Store(true)
	defer w.meter.writing.Store(false)
	for {
		w.armWrite()
		if err := w.sendHeader(); err != nil {
			return written, err
		}
		n, err := w.ResponseWriter.Write(p[written:min(written+writeChunk, len(p))])
		w.meter.advance(&w.meter.written, n)
		if written += n; err != nil || written == len(p) {
			return written, w.countTimeout(err)
		}
	}
}

// Flush implements http.Flusher.
func (w *response) Flush() { _ = w.FlushError() }

// FlushError is for http.ResponseController.
func (w *response) FlushError() error {
	w.armWrite()
	defer w.disarmWrite()
	w.meter.writing.Store(true)
	defer w.meter.writing.Store(false)
	if err := w.sendHeader(); err != nil {
		return err
	}
	return w.countTimeout(w.control.Flush())
}

// Hijack implements http.Hijacker. net/http clears the connection's deadlines.
func (w *response) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	conn, buffers, err := w.control.Hijack()
	if err == nil {
		w.released = true
		w.meter.handOver()
	}
	return conn, buffers, err
}

func (w *response) countTimeout(err error) error {
	if !w.timedOut && errors.Is(err, os.ErrDeadlineExceeded) && !w.meter.evicted.Load() {
		w.timedOut = true
		w.timeouts.Write.Add(1)
	}
	return err
}

// finish bounds the flush that follows the handler.
func (w *response) finish() {
	w.meter.Account.Release()
	w.armWrite()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.released = true
}

func (w *response) armRead(timeout time.Duration) {
	w.setDeadline(w.control.SetReadDeadline, time.Now().Add(timeout))
	if w.meter.evicted.Load() {
		w.setDeadline(w.control.SetReadDeadline, past)
	}
}

// pauseRead sets the read deadline for the time in which the handler is not reading the body. On
// HTTP/1 it bounds net/http, which discards an unread body before it responds. HTTP/2 discards
// nothing, and a deadline would end the body while the handler is busy.
func (w *response) pauseRead() {
	if w.http2 {
		w.setDeadline(w.control.SetReadDeadline, time.Time{})
	} else {
		w.armRead(bodyTimeout)
	}
}

func (w *response) armWrite() {
	w.setDeadline(w.control.SetWriteDeadline, time.Now().Add(writeTimeout))
}

// disarmWrite stops the write deadline of an HTTP/2 stream, which would reset the stream even
// while nothing is being written. An HTTP/1 deadline affects only writes.
func (w *response) disarmWrite() {
	if w.http2 {
		w.setDeadline(w.control.SetWriteDeadline, time.Time{})
	}
}

func (w *response) setDeadline(set func(time.Time) error, deadline time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.released {
		_ = set(deadline)
	}
}

// body is a request body that must keep arriving. Only time spent waiting in Read counts.
type body struct {
	io.ReadCloser
	response *response
	credit   time.Duration // remaining waiting time
	err      error
}

// Read implements io.Reader.
func (b *body) Read(p []byte) (int, error) {
	if b.err != nil {
		// After the body net/http waits for a disconnect; a deadline would cancel the request.
		return 0, b.err
	}
	start := time.Now()
	b.response.armRead(b.credit)
	n, err := 0, errEvicted
	if m := &b.response.meter; !m.evicted.Load() {
		n, err = b.ReadCloser.Read(p)
		m.chargeRead(n)
	}
	b.credit = min(b.credit-time.Since(start)+time.Duration(n)*time.Second/minBodyRate, bodyTimeout)
	if b.err = err; errors.Is(err, os.ErrDeadlineExceeded) && !b.response.meter.evicted.Load() {
		b.response.timeouts.Body.Add(1)
	} else if err == nil {
		b.response.pauseRead()
	}
	return n, err
}
