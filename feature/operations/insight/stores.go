package insight

import (
	"context"
	"fmt"
	"maps"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/component"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/health"
	"github.com/sotto-edge/sotto/internal/storage/atomicfile"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
	"github.com/sotto-edge/sotto/internal/storage/growth"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

const (
	limitedInterval = 10 * time.Second
	warnAtPercent   = 80
	// A disk is low if less than both of these is free.
	lowDiskPercent = 15
	lowDiskBytes   = 20 << 30
	lowDiskRemedy  = "enlarge the disk, or shorten a retention; the console's storage page shows what takes the space"
)

// LimitedStore is a store that refuses writes at a limit.
type LimitedStore struct {
	Name string // of package growth
	// Measure returns the size and the limit, which is 0 if there is none.
	Measure func(context.Context) (bytes, limit int64, err error)
	Remedy  string
	// DiskReserve is the free space of the data directory's disk below which the store refuses writes.
	DiskReserve int64
	// SetLow, if not nil, is told whether the store is near its limit.
	SetLow func(bool)
}

// stores has the sizes of this node's stores.
type stores struct {
	cfg     *Config
	tables  *growth.Meter
	limited []*growth.Meter // of Config.Limited
}

const limitKey = "limit"

func openStores(cfg *Config, parts *component.Parts) *stores {
	s := &stores{cfg: cfg, tables: &growth.Meter{Interval: growth.TableInterval, Log: cfg.Log, Measure: func(ctx context.Context) (growth.Sizes, error) {
		return growth.MeasureTables(ctx, cfg.Database.View)
	}}}
	parts.AddTask("storage of tables", s.tables.Run)
	for _, l := range cfg.Limited {
		meter := &growth.Meter{Interval: limitedInterval, Log: cfg.Log, Measure: func(ctx context.Context) (growth.Sizes, error) {
			bytes, limit, err := l.Measure(ctx)
			if err == nil && l.SetLow != nil {
				l.SetLow(isNearLimit(bytes, limit))
			}
			return growth.Sizes{l.Name: bytes, limitKey: limit}, err
		}}
		s.limited = append(s.limited, meter)
		parts.AddTask("storage of "+l.Name, meter.Run)
		cfg.Metrics.GaugeFunc("sotto_storage_limit_bytes", "Size at which a store refuses writes, or 0 if it has no limit.",
			func() float64 { return float64(meter.Get()[limitKey]) }, obs.Label{Name: "store", Value: l.Name})
	}
	growth.Expose(cfg.Metrics, s.readSizes, growth.ListStores())
	return s
}

func isNearLimit(bytes, limit int64) bool { return limit > 0 && bytes >= limit/100*warnAtPercent }

func (s *stores) readSizes() growth.Sizes {
	sizes := growth.Sizes{}
	for _, d := range s.cfg.Services.Descriptors().Enabled() {
		if d.Data.HasDatabase() {
			maps.Copy(sizes, growth.ReadPublished(datadir.Published(s.cfg.DataDir, d.Name)))
		}
	}
	for _, meter := range append([]*growth.Meter{s.tables}, s.limited...) {
		maps.Copy(sizes, meter.Get())
	}
	return sizes
}

func (s *stores) list() []adminops.StoreUse {
	sizes, limits, list := s.readSizes(), map[string]int64{}, []adminops.StoreUse{}
	for i, meter := range s.limited {
		limits[s.cfg.Limited[i].Name] = meter.Get()[limitKey]
	}
	retentions := listRetentions(s.cfg.Settings())
	for _, name := range growth.ListStores() {
		if bytes, ok := sizes[name]; ok {
			list = append(list, adminops.StoreUse{Name: name, Bytes: bytes, LimitBytes: limits[name], KeepDays: retentions[name]})
		}
	}
	return list
}

// listRetentions returns the days by store and configuration key.
func listRetentions(c config.Config) map[string]map[string]int {
	return map[string]map[string]int{
		growth.Recordings: {"recording.keep_days": c.Recording.KeepDays, "recording.tracks_keep_days": c.Recording.TracksKeepDays},
		"history":         {"history.keep_days": c.History.KeepDays},
		"activity":        {"activity.keep_days": c.Activity.KeepDays},
		"usage":           {"activity.usage_keep_days": c.Activity.UsageKeepDays},
		"identity_audit":  {"identity.audit_keep_days": c.Identity.AuditKeepDays},
		"kms_audit":       {"kms.audit_keep_days": c.KMS.AuditKeepDays},
		"call_records":    {"sip.cdr_keep_days": c.SIP.KeepDays},
	}
}

func (s *stores) listFindings(disks []adminops.DiskUse) (findings []health.Fault) {
	for i, meter := range s.limited {
		l, sizes := s.cfg.Limited[i], meter.Get()
		if kind := classifyUse(sizes[l.Name], sizes[limitKey]); kind != "" {
			found := fmt.Sprintf("%.1f of %.1f MiB are used", float64(sizes[l.Name])/(1<<20), float64(sizes[limitKey])/(1<<20))
			findings = append(findings, health.Fault{Kind: kind, Subject: l.Name, Found: found, Remedy: l.Remedy})
		}
	}
	for _, l := range s.cfg.Limited {
		if free, known := atomicfile.Free(s.cfg.DataDir); known && free >= health.MinFreeBytes && free < 2*l.DiskReserve {
			return append(findings, health.Fault{
				Kind: health.StorageLow, Subject: "disk", Remedy: lowDiskRemedy,
				Found: fmt.Sprintf("only %d MiB are free, and new %s are refused below %d MiB", free>>20, l.Name, l.DiskReserve>>20),
			})
		}
	}
	for _, d := range disks {
		if d.FreeBytes >= health.MinFreeBytes && d.FreeBytes < min(lowDiskBytes, d.TotalBytes/100*lowDiskPercent) {
			return append(findings, health.Fault{
				Kind: health.StorageLow, Subject: "disk", Found: fmt.Sprintf("only %d of %d MiB are free", d.FreeBytes>>20, d.TotalBytes>>20),
				Remedy: lowDiskRemedy,
			})
		}
	}
	return findings
}

// classifyUse counts a store as full just before its limit, where few writes still fit.
func classifyUse(bytes, limit int64) health.Kind {
	switch {
	case !isNearLimit(bytes, limit):
		return ""
	case limit-bytes <= min(health.MinFreeBytes, limit/100+1):
		return health.StorageFull
	}
	return health.StorageLow
}
