package api

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"runtime/debug"
	"sync"

	"github.com/sotto-edge/sotto/client/messaging/wire"
)

// maxConcurrentSends limits the commands of one send socket that run at once. Further ones stay unread.
const maxConcurrentSends = 64

// sender runs the send commands of one socket as the HTTP operation, with its limits and checks.
type sender struct {
	server *Server
	write  func(ctx context.Context, frames ...[]byte) error

	// Workers last as long as the socket, which saves growing a stack for each command.
	jobs    chan sendJob
	started int
	workers sync.WaitGroup
}

type sendJob struct {
	caller  Caller
	command wire.Command
}

// start passes a job to a worker, and waits if all are busy.
func (s *sender) start(ctx context.Context, job sendJob) {
	select {
	case s.jobs <- job:
		return
	default:
	}
	if s.started < maxConcurrentSends {
		s.started++
		s.workers.Go(func() {
			for job := range s.jobs {
				_ = s.write(ctx, s.execute(ctx, job)) // a failed write ends the connection
			}
		})
	}
	s.jobs <- job
}

// execute returns the reply to a job.
func (s *sender) execute(ctx context.Context, job sendJob) []byte {
	response, member := &sendResponse{header: http.Header{}}, "message"
	if s.serve(ctx, response, job); response.status >= http.StatusMultipleChoices {
		member = "error"
	}
	body := response.body
	if !json.Valid(body) { // a federated peer may return anything
		body = []byte("null")
	}
	return fmt.Appendf(nil, `{"type":%q,"request":%d,%q:%s}`, wire.TypeSent, job.command.Request, member, body)
}

func (s *sender) serve(ctx context.Context, w http.ResponseWriter, job sendJob) {
	defer func() { // as net/http does for a request
		if cause := recover(); cause != nil {
			s.server.WriteError(w, fmt.Errorf("panic: %v\n%s", cause, debug.Stack()))
		}
	}()
	space, body := job.command.Space, job.command.Body
	if !wire.IsSpaceID(space) {
		space = "invalid" // refused as any unknown space, and selects no other operation
	}
	request := &http.Request{
		Method: http.MethodPost, URL: &url.URL{Path: wire.BasePath + "/spaces/" + space + "/messages"},
		Header: http.Header{"Content-Type": {"application/json"}},
		Body:   io.NopCloser(bytes.NewReader(body)), ContentLength: int64(len(body)),
	}
	s.server.ServeAs(w, request.WithContext(ctx), job.caller)
}

func (s *sender) close() {
	close(s.jobs)
	s.workers.Wait()
}

// sendResponse collects a response of at most maxBodyBytes.
type sendResponse struct {
	header http.Header
	status int
	body   []byte
}

// Header implements http.ResponseWriter.
func (r *sendResponse) Header() http.Header { return r.header }

// WriteHeader implements http.ResponseWriter.
func (r *sendResponse) WriteHeader(status int) { r.status = status }

// Write implements http.ResponseWriter.
func (r *sendResponse) Write(p []byte) (int, error) {
	if len(r.body)+len(p) > maxBodyBytes {
		return 0, bytes.ErrTooLarge
	}
	r.body = append(r.body, p...)
	return len(p), nil
}
