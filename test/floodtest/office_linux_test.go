package floodtest

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"
	"golang.org/x/sync/errgroup"

	"github.com/sotto-edge/sotto/signaling/wire"
	"github.com/sotto-edge/sotto/test/lab"
	"github.com/sotto-edge/sotto/test/lab/appliancelab"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// Within half a minute, 2000 browsers with empty caches load the web client from one address and open
// their signaling connections. Like real browsers, they leave their HTTP connections open.
func TestAnOfficeOf2000Arrives(t *testing.T) {
	const browsers, period = 2000, 30 * time.Second
	prepareNamespace(t)
	n := appliancelab.Start(t, lab.Config{Binary: lab.Program(t, "sotto-edge")}).Node
	_, page := appliancelab.NewClient(nil).Send(t, "GET", n.URL+"/", "")
	assets := regexp.MustCompile(`/assets/[^"]+`).FindAllString(page, -1)
	if len(assets) < 3 {
		t.Fatalf("the page has the assets %q", assets)
	}
	office := newUser("tcp")
	newClient := func(http2 bool) *http.Client {
		transport := &http.Transport{DialContext: office.DialContext, TLSClientConfig: appliancelab.InsecureTLS(), ForceAttemptHTTP2: http2}
		t.Cleanup(transport.CloseIdleConnections)
		return &http.Client{Transport: transport, Timeout: must.Timeout}
	}
	var arrivals errgroup.Group
	arrivals.SetLimit(200) // a slow machine makes the period longer
	for range browsers {
		arrivals.Go(func() error {
			if err := loadPage(t.Context(), newClient(true), n.URL, assets); err != nil {
				return err
			}
			socket, _, err := websocket.Dial(t.Context(), n.URL+"/ws", &websocket.DialOptions{HTTPClient: newClient(false), Subprotocols: []string{wire.Subprotocol}})
			if err != nil {
				return err
			}
			time.Sleep(time.Second) // a join would then take the connection out of the budget
			return socket.Close(websocket.StatusNormalClosure, "")
		})
		time.Sleep(period / browsers)
	}
	must.Succeed(t, arrivals.Wait())
}

func loadPage(ctx context.Context, c *http.Client, origin string, assets []string) error {
	if err := download(ctx, c, origin+"/"); err != nil {
		return err
	}
	var downloads errgroup.Group
	for _, path := range assets {
		downloads.Go(func() error { return download(ctx, c, origin+path) })
	}
	return downloads.Wait()
}

func download(ctx context.Context, c *http.Client, url string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	request.Header.Set("Accept-Encoding", "gzip")
	request.Header.Set("User-Agent", strings.Repeat("x", 600)) // stands for all fields of a browser
	response, err := c.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if _, err = io.Copy(io.Discard, response.Body); err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %s", url, response.Status)
	}
	return err
}
