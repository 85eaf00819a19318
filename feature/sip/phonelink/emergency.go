package phonelink

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"time"
)

const (
	// emergencyPath is below adminPrefix, like linePath.
	emergencyPath   = "/emergency"
	emergencyHeader = "Sotto-Emergency"
	// StreamTimeout ends an emergency stream that has stalled.
	StreamTimeout = 30 * time.Second
)

// EmergencyRequest asks for an emergency call whose audio travels in the request and its response.
type EmergencyRequest struct {
	User   string `json:"user"`
	Number string `json:"number"`
	Key    []byte `json:"key"` // see audiostream.Accept
}

// EmergencyDialer serves an EmergencyRequest.
type EmergencyDialer interface {
	// StreamEmergencyCall returns at the end of the call. An error means that it has placed none.
	StreamEmergencyCall(r EmergencyRequest, in io.ReadCloser, out io.Writer) error
}

// OpenEmergencyStream returns the two directions of a call at one of Hub.Gateways. The caller closes both.
func OpenEmergencyStream(ctx context.Context, gateway http.RoundTripper, r EmergencyRequest) (io.ReadCloser, io.WriteCloser, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer time.AfterFunc(setupTimeout, cancel).Stop()
	body, toGateway := io.Pipe()
	context.AfterFunc(ctx, func() { _ = toGateway.Close() })
	request, _ := http.NewRequestWithContext(ctx, http.MethodPost, "http://gateway"+emergencyPath, body) // the URL is valid
	header, _ := json.Marshal(r)                                                                         // cannot fail
	request.Header.Set(emergencyHeader, string(header))
	response, err := gateway.RoundTrip(request)
	if err == nil && response.StatusCode == http.StatusOK {
		return response.Body, toGateway, nil
	}
	if cancel(); err == nil {
		_ = response.Body.Close()
		err = fmt.Errorf("the gateway refused the call with status %d", response.StatusCode)
	}
	return nil, nil, err
}

func serveEmergencyStream(w http.ResponseWriter, r *http.Request, dialer EmergencyDialer) {
	var request EmergencyRequest
	err := json.Unmarshal([]byte(r.Header.Get(emergencyHeader)), &request)
	if err == nil {
		err = dialer.StreamEmergencyCall(request, r.Body, flushingWriter{w})
	}
	if err != nil {
		writeRefusal(w, http.StatusConflict, toRefusal(err))
	}
}

type flushingWriter struct{ w http.ResponseWriter }

func (f flushingWriter) Write(data []byte) (int, error) {
	control := http.NewResponseController(f.w)
	_ = control.SetWriteDeadline(time.Now().Add(StreamTimeout)) // HTTP/2 supports it
	n, err := f.w.Write(data)
	if err == nil {
		err = control.Flush()
	}
	return n, err
}
