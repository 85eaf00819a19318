package federation

import (
	"context"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/sotto-edge/sotto/client/messaging/wire"
	"github.com/sotto-edge/sotto/feature/messaging/api"
)

const (
	forwardTimeout   = 5 * time.Minute // a chunk of a file on a slow link
	maxRequestBytes  = wire.ChunkBytes + wire.ChunkOverhead
	maxResponseBytes = 64 << 20 // a full page of the largest messages
	binaryType       = "application/octet-stream"
)

// forwardedHeaders include those from which the file policy of the home derives the client type.
var forwardedHeaders = []string{"Content-Type", "User-Agent", "Sec-CH-UA-Mobile", "Sec-Fetch-Mode"}

// findHome returns the peer that hosts a space of an account, or nil.
func (s *Service) findHome(ctx context.Context, m membership) (*peer, route, error) {
	if !s.isLocal(m) {
		return nil, route{}, nil
	}
	r, err := s.routes.find(ctx, m)
	p := s.peers[r.domain]
	if err == nil && p != nil {
		err = s.checkPolicy(ctx, p)
	}
	return p, r, err
}

// Forward implements api.Federation.
func (s *Service) Forward(w http.ResponseWriter, r *http.Request, caller api.Caller) (forwarded bool, err error) {
	match := spacePath().FindStringSubmatch(strings.TrimPrefix(r.URL.EscapedPath(), wire.BasePath))
	if match == nil {
		return false, nil
	}
	path, space, collection := match[0], match[1], match[2]
	p, known, err := s.findHome(r.Context(), membership{caller.Account, space})
	if err != nil || p == nil {
		return false, err
	}
	if collection == "files" && r.Method != http.MethodDelete {
		if err := s.cfg.CheckTransfer(caller, r); err != nil {
			return false, err
		}
	}
	if collection == "whiteboards" {
		r = r.Clone(r.Context())
		if err := s.cfg.RestrictWhiteboard(caller, r); err != nil {
			return false, err
		}
	}
	s.forwarded.Add(1)
	if collection != "" {
		return true, s.proxyOrDismiss(w, r, p, path, membership{caller.Account, space})
	}
	if r.Method != http.MethodGet {
		return false, nil
	}
	state, err := s.fetchSpace(r.Context(), p, caller.Account, known)
	if err == nil {
		writeJSON(w, state)
	}
	return true, err
}

// proxy streams a request to the peer and its response back. Of the response's headers it keeps
// only the length, so that a peer cannot serve a page or set a cookie on this origin.
func (p *peer) proxy(w http.ResponseWriter, r *http.Request, path, account string) error {
	switch {
	case r.ContentLength > maxRequestBytes:
		return wire.Errorf(wire.CodeTooLarge, "the body has more than %d bytes", maxRequestBytes)
	case p.down.Load():
		return p.reportFailure(nil)
	}
	ctx, cancel := context.WithTimeout(r.Context(), forwardTimeout)
	defer cancel()
	body := io.Reader(http.NoBody)
	if r.ContentLength != 0 {
		body = io.LimitReader(r.Body, maxRequestBytes)
	}
	request, err := p.newRequest(ctx, r.Method, path, account, body)
	if err != nil {
		return err
	}
	request.URL.RawQuery, request.ContentLength = r.URL.Query().Encode(), r.ContentLength
	for _, name := range forwardedHeaders {
		if value := r.Header.Get(name); value != "" {
			request.Header.Set(name, value)
		}
	}
	response, err := p.send(request)
	if err != nil {
		return p.toProblem(err)
	}
	defer response.Body.Close()
	w.Header().Set("Content-Type", "application/json")
	if response.Header.Get("Content-Type") == binaryType {
		w.Header().Set("Content-Type", binaryType)
		w.Header().Set("Content-Disposition", "attachment")
	}
	if response.ContentLength > 0 {
		w.Header().Set("Content-Length", strconv.FormatInt(response.ContentLength, 10))
	}
	w.WriteHeader(response.StatusCode)
	_, _ = io.Copy(w, io.LimitReader(response.Body, maxResponseBytes)) // the client repeats a request whose body is short
	return nil
}

// ForwardTyping implements api.Federation.
func (s *Service) ForwardTyping(ctx context.Context, account, space string, thread int64) (forwarded bool, err error) {
	p, _, err := s.findHome(ctx, membership{account, space})
	if err != nil || p == nil {
		return false, err
	}
	if !p.down.Load() {
		event := wire.Event{Type: wire.TypeTyping, Space: space, Account: account, Thread: thread}
		p.backlog.add(itemBytes, func(b *batch) { b.Typing = append(b.Typing, event) })
	}
	return true, nil
}
