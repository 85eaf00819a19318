package obs

import (
	"slices"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
	dto "github.com/prometheus/client_model/go"
)

// Twin is the correct form of a released metric that breaks a Prometheus convention. Both are served.
type Twin struct {
	Name, Help string
	Scale      float64 // from the released unit
	Gauge      bool    // the released metric is a gauge with the type counter
}

// Twins maps released names to their twins. A new metric must follow the conventions instead.
var Twins = map[string]Twin{
	"sotto_sfu_shards_busy_nanoseconds_total": {
		Name: "sotto_sfu_shards_busy_seconds_total", Scale: 1e-9, Help: "Time that the shard's thread spent working.",
	},
	"sotto_sfu_shards_lifetime_nanoseconds_total": {
		Name: "sotto_sfu_shards_lifetime_seconds_total", Scale: 1e-9, Help: "Time that the shard's thread has run. Busy time divided by this is its utilization.",
	},
	"sotto_cluster_proxy_sockets":         {Name: "sotto_cluster_proxy_open_sockets", Scale: 1, Gauge: true},
	"sotto_cascade_trunk_tracks_received": {Name: "sotto_cascade_trunk_incoming_tracks", Scale: 1, Gauge: true},
	"sotto_cascade_trunk_tracks_sent":     {Name: "sotto_cascade_trunk_outgoing_tracks", Scale: 1, Gauge: true},

	"sotto_kms_groups_incomplete_spaces":       {Name: "sotto_kms_groups_unsynchronized_spaces", Scale: 1, Gauge: true},
	"sotto_messaging_groups_incomplete_spaces": {Name: "sotto_messaging_groups_unsynchronized_spaces", Scale: 1, Gauge: true},
	"sotto_messaging_inbound_processes":        {Name: "sotto_messaging_inbound_connected_processes", Scale: 1, Gauge: true},
}

// withTwins adds the twins of the metrics that are gathered.
func withTwins(g prometheus.Gatherer) prometheus.GathererFunc {
	return func() ([]*dto.MetricFamily, error) {
		families, err := g.Gather()
		for _, released := range families {
			if twin, ok := Twins[released.GetName()]; ok {
				families = append(families, twin.derive(released))
			}
		}
		slices.SortFunc(families, func(a, b *dto.MetricFamily) int { return strings.Compare(a.GetName(), b.GetName()) })
		return families, err
	}
}

func (t Twin) derive(released *dto.MetricFamily) *dto.MetricFamily {
	family := &dto.MetricFamily{Name: &t.Name, Help: &t.Help, Type: dto.MetricType_COUNTER.Enum()}
	if t.Help == "" {
		family.Help = released.Help
	}
	for _, m := range released.Metric {
		value := m.GetCounter().GetValue() * t.Scale
		twin := &dto.Metric{Label: m.Label, Counter: &dto.Counter{Value: &value}}
		if t.Gauge {
			family.Type, twin.Counter, twin.Gauge = dto.MetricType_GAUGE.Enum(), nil, &dto.Gauge{Value: &value}
		}
		family.Metric = append(family.Metric, twin)
	}
	return family
}
