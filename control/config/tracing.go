package config

import (
	"net/url"
	"strings"
)

// Tracing configures the export of OpenTelemetry traces.
type Tracing struct {
	Endpoint    string   `toml:"endpoint" doc:"OTLP/HTTP URL of a collector, such as \"http://localhost:4318\". Without a path, /v1/traces is used. Empty disables tracing."`
	Headers     []string `toml:"headers" secret:"true" doc:"Request headers for the collector, each as NAME=VALUE."`
	SampleRatio float64  `toml:"sample_ratio" doc:"Share of requests that are traced, from 0 to 1."`
}

func defaultTracing() Tracing { return Tracing{Headers: []string{}, SampleRatio: 1} }

func (t Tracing) validate(wrong func(key, format string, args ...any)) {
	if u, err := url.Parse(t.Endpoint); t.Endpoint != "" && (err != nil || u.Hostname() == "" || u.User != nil || u.Scheme != "http" && u.Scheme != "https") {
		wrong("tracing.endpoint", "want http://HOST:PORT or https://HOST:PORT; credentials belong in tracing.headers")
	}
	for i, header := range t.Headers {
		if name, _, ok := strings.Cut(header, "="); !ok || name == "" || strings.ContainsAny(name, " :") || strings.ContainsAny(header, "\r\n") {
			wrong("tracing.headers", "entry %d: want NAME=VALUE", i+1)
		}
	}
	if !(t.SampleRatio >= 0 && t.SampleRatio <= 1) {
		wrong("tracing.sample_ratio", "%v: want 0 to 1", t.SampleRatio)
	}
}
