// Package traceexport sends the spans of a process to an OpenTelemetry collector by OTLP over HTTP.
// Call [Start]. Spans are queued without blocking, and dropped while the collector is unreachable.
package traceexport

import (
	"context"
	"log/slog"
	"net/url"
	"strings"
	"time"

	"go.opentelemetry.io/otel/attribute"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	"go.opentelemetry.io/otel/sdk/resource"
	sdk "go.opentelemetry.io/otel/sdk/trace"
	"go.opentelemetry.io/otel/trace"

	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/internal/net/egress"
	"github.com/sotto-edge/sotto/internal/telemetry/dependency"
)

const flushTimeout = 2 * time.Second

// Start returns a tracer, and a task that flushes its spans when the task's context ends.
func Start(cfg config.Tracing, version, node string, dependencies *dependency.Set, log *slog.Logger) (trace.Tracer, func(context.Context) error, error) {
	endpoint, err := url.Parse(cfg.Endpoint)
	if err != nil {
		return nil, nil, err
	}
	if strings.Trim(endpoint.Path, "/") == "" {
		endpoint.Path = "/v1/traces"
	}
	headers := map[string]string{}
	for _, header := range cfg.Headers {
		name, value, _ := strings.Cut(header, "=")
		headers[name] = value
	}
	exporter, err := otlptracehttp.New(context.Background(),
		otlptracehttp.WithEndpointURL(endpoint.String()), otlptracehttp.WithHeaders(headers), otlptracehttp.WithProxy(egress.NewProxyFunc()))
	if err != nil {
		return nil, nil, err
	}
	collector := dependencies.Track(dependency.Service{Name: "tracing.endpoint", Finding: dependency.Warning, Remedy: "check the collector, and tracing.headers"})
	provider := sdk.NewTracerProvider(
		sdk.WithBatcher(&loggingExporter{SpanExporter: exporter, log: log, collector: collector}),
		sdk.WithSampler(sdk.ParentBased(sdk.TraceIDRatioBased(cfg.SampleRatio))),
		sdk.WithResource(resource.NewSchemaless(
			attribute.String("service.name", "sotto"), attribute.String("service.version", version), attribute.String("service.instance.id", node))),
	)
	return provider.Tracer("github.com/sotto-edge/sotto"), func(ctx context.Context) error {
		<-ctx.Done()
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), flushTimeout)
		defer cancel()
		if err := provider.Shutdown(ctx); err != nil {
			log.Warn("last traces not exported", "err", err)
		}
		return nil
	}, nil
}

// loggingExporter logs the start and the end of an outage, instead of each failure through the SDK's
// global logger.
type loggingExporter struct {
	sdk.SpanExporter
	log       *slog.Logger
	collector *dependency.Tracker
}

func (e *loggingExporter) ExportSpans(ctx context.Context, spans []sdk.ReadOnlySpan) error {
	err := e.SpanExporter.ExportSpans(ctx, spans)
	switch failing := e.collector.ReadStatus().Error != ""; {
	case err != nil && !failing:
		e.log.Warn("traces not exported; check tracing.endpoint", "err", err)
	case err == nil && failing:
		e.log.Info("trace export resumed")
	}
	e.collector.Record(err)
	return nil
}
