package phonelink

import (
	"encoding/json"
	"maps"
	"net/http"
	"sync"

	"github.com/sotto-edge/sotto/internal/net/rpc"
	"github.com/sotto-edge/sotto/signaling/dialprogress"
)

// dialInSource holds a DialIn and streams its changes.
type dialInSource struct {
	mu      sync.Mutex
	value   DialIn
	changed chan struct{} // closed at the next change; nil if nothing waits for it
}

func (s *dialInSource) set(d DialIn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.value = d; s.changed != nil {
		close(s.changed)
		s.changed = nil
	}
}

func (s *dialInSource) watch() (DialIn, <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.changed == nil {
		s.changed = make(chan struct{})
	}
	return s.value, s.changed
}

// ServeHTTP sends the value and every later one, as lines of JSON.
func (s *dialInSource) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	for {
		value, changed := s.watch()
		writeLine(w, value)
		select {
		case <-changed:
		case <-r.Context().Done():
			return
		}
	}
}

// newGatewayHandler returns what a gateway serves to the appliance.
func newGatewayHandler(dialIn *dialInSource, h Handlers) http.Handler {
	mux := http.NewServeMux()
	mux.Handle("GET "+dialInPath, dialIn)
	if h.Dialer != nil {
		mux.HandleFunc("POST "+dialPath, func(w http.ResponseWriter, r *http.Request) { serveDial(w, r, h.Dialer) })
	}
	if h.Registrar != nil {
		mux.Handle("POST "+registrationPath, rpc.NewHandler(newServer(), h.Registrar.FindRegistration))
	}
	if h.Lines != nil {
		mux.Handle("POST "+adminPrefix+linePath, rpc.NewHandler(newServer(), h.Lines.FindLine))
	}
	if h.Emergency != nil {
		mux.HandleFunc("POST "+adminPrefix+emergencyPath, func(w http.ResponseWriter, r *http.Request) { serveEmergencyStream(w, r, h.Emergency) })
	}
	if h.Admin != nil {
		mux.Handle(adminPrefix+"/", http.StripPrefix(adminPrefix, h.Admin))
	}
	return mux
}

// serveDial streams the progress of a call until it is answered or has failed.
func serveDial(w http.ResponseWriter, r *http.Request, dialer Dialer) {
	var request DialRequest
	if !newServer().ReadRequest(w, r, &request) {
		return
	}
	ringing, result := make(chan struct{}, 1), make(chan error, 1)
	listener, audio := dialprogress.NewQueue()
	request.Audio = listener.Audio
	go func() { result <- dialer.Dial(r.Context(), request, sync.OnceFunc(func() { ringing <- struct{}{} })) }()
	var err error
	for done := false; !done || len(ringing)+len(audio) > 0; {
		select {
		case <-ringing:
			writeLine(w, dialProgress{Ringing: true})
		case chunk := <-audio:
			writeLine(w, dialProgress{Audio: chunk})
		case err = <-result:
			done = true
		}
	}
	if err != nil {
		writeLine(w, dialProgress{Refusal: toRefusal(err)})
		return
	}
	writeLine(w, dialProgress{Answered: true})
}

// writeLine ignores errors, because they also end the request's context.
func writeLine(w http.ResponseWriter, v any) {
	_ = json.NewEncoder(w).Encode(v)
	_ = http.NewResponseController(w).Flush()
}

// newServer returns the conventions of the calls in both directions.
func newServer() rpc.Server {
	return rpc.Server{MaxRequestBytes: maxMessageBytes, Header: newJSONHeader(), WriteError: func(w http.ResponseWriter, _ *http.Request, status int, err error) {
		if status == http.StatusBadRequest {
			writeRefusal(w, status, &Refusal{Reason: Unavailable, Detail: "malformed request: " + err.Error()})
		} else {
			writeRefusal(w, http.StatusConflict, toRefusal(err))
		}
	}}
}

func newJSONHeader() http.Header {
	return http.Header{"Content-Type": {"application/json"}, "Cache-Control": {"no-store"}}
}

func writeRefusal(w http.ResponseWriter, status int, refusal *Refusal) {
	maps.Copy(w.Header(), newJSONHeader())
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(refusal) // the peer may have disconnected
}

func decodeRefusal(body []byte) error {
	var refusal Refusal
	if json.Unmarshal(body, &refusal) != nil || refusal.Reason == "" {
		return nil
	}
	return &refusal
}
