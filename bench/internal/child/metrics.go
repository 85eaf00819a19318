package child

import (
	"bufio"
	"context"
	"fmt"
	"net/http"
	"strconv"
	"strings"
)

// Metrics reads the appliance's own figures, by name and labels as they are written.
func (s *Server) Metrics(ctx context.Context) (map[string]float64, error) {
	own := http.Client{Transport: &http.Transport{TLSClientConfig: s.admin, DialContext: s.dial, DisableKeepAlives: true}}
	return ReadMetrics(ctx, &own, s.Admin+"/metrics")
}

// ReadMetrics reads metrics in the Prometheus text format from a URL.
func ReadMetrics(ctx context.Context, client *http.Client, url string) (map[string]float64, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return nil, fmt.Errorf("bench: metrics: %w", err)
	}
	resp, err := client.Do(r)
	if err != nil {
		return nil, fmt.Errorf("bench: metrics: %w", err)
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("bench: metrics: %s", resp.Status)
	}
	out := map[string]float64{}
	lines := bufio.NewScanner(resp.Body)
	for lines.Scan() {
		name, value, ok := strings.Cut(lines.Text(), " ")
		if v, err := strconv.ParseFloat(value, 64); ok && err == nil {
			out[name] = v
		}
	}
	if err := lines.Err(); err != nil {
		return nil, fmt.Errorf("bench: metrics: %w", err)
	}
	return out, nil
}
