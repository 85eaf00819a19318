package tlsbuffer

import (
	"bytes"
	"crypto/rand"
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"reflect"
	"runtime"
	"strings"
	"sync"
	"testing"

	"github.com/sotto-edge/sotto/internal/lab/suite"
)

// connect returns both ends of a loopback connection that an HTTP handler has hijacked.
func connect(t *testing.T, version uint16) (client, server *tls.Conn) {
	t.Helper()
	if !strings.HasPrefix(runtime.Version(), reviewedRelease) {
		suite.Inapplicable(t, "crypto/tls of this Go release is not reviewed; see reviewedRelease")
	}
	hijacked := make(chan *tls.Conn)
	s := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		c, _, _ := http.NewResponseController(w).Hijack()
		hijacked <- c.(*tls.Conn)
	}))
	t.Cleanup(s.Close)
	cfg := s.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
	cfg.MaxVersion, cfg.DynamicRecordSizingDisabled = version, true
	client, err := tls.Dial("tcp", s.Listener.Addr().String(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := io.WriteString(client, "GET / HTTP/1.1\r\nHost: example.com\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	server = <-hijacked
	t.Cleanup(func() { _, _ = client.Close(), server.Close() })
	return client, server
}

func measureBuffers(c *tls.Conn) (size int) {
	for field, slice := range map[string]string{"rawInput": "buf", "hand": "buf", "input": "s"} {
		size += reflect.ValueOf(c).Elem().FieldByName(field).FieldByName(slice).Cap()
	}
	return size
}

func TestReleaseFreesOnlyLargeBuffers(t *testing.T) {
	client, server := connect(t, tls.VersionTLS13)
	for _, size := range []int{16 << 10, 100} {
		record := make([]byte, size)
		if _, err := client.Write(record); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadFull(server, record); err != nil {
			t.Fatal(err)
		}
		Release(server)
		if got := measureBuffers(server); got > maxRetained || size < maxRetained && got == 0 {
			t.Errorf("%d bytes are retained after a record of %d", got, size)
		}
	}
}

// Release runs after every partial read, and concurrently with the reads.
func TestReleaseLosesNoData(t *testing.T) {
	for _, version := range []uint16{tls.VersionTLS12, tls.VersionTLS13} {
		client, server := connect(t, version)
		sent := make([]byte, 1<<20)
		_, _ = rand.Read(sent)
		var writer sync.WaitGroup
		writer.Go(func() {
			for rest, n := sent, 1; len(rest) > 0; n = min(len(rest), 1+n*7%20011) {
				_, _ = client.Write(rest[:n]) // the reader detects a failure
				rest = rest[n:]
				Release(server)
			}
			_ = client.CloseWrite()
		})
		var received bytes.Buffer
		var err error
		for n := int64(1); err == nil; n = 1 + n*5%3001 {
			_, err = io.CopyN(&received, server, n)
			Release(server)
		}
		if err != io.EOF || !bytes.Equal(received.Bytes(), sent) {
			t.Fatalf("%s: the stream differs after %d of %d bytes: %v", tls.VersionName(version), received.Len(), len(sent), err)
		}
		writer.Wait()
	}
}
