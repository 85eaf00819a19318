package reconfigure

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/sotto-edge/sotto/control/adminops"
	"github.com/sotto-edge/sotto/control/config"
)

const countTimeout = 10 * time.Second

// Counter counts the stored items from before a time.
type Counter func(ctx context.Context, before time.Time) (int64, error)

// AddCounter registers the counter of a retention period. Call it before the admin API serves.
func (m *Manager) AddCounter(key string, count Counter) {
	if m.counters == nil {
		m.counters = map[string]Counter{}
	}
	m.counters[key] = count
}

// listPeriods returns the days for which each setting keeps data.
func listPeriods(c config.Config) map[string]int {
	const forever = math.MaxInt
	return map[string]int{
		"backup.keep_days":    c.Backup.KeepDays,
		"history.keep_days":   c.History.KeepDays,
		"recording.keep_days": cmp.Or(c.Recording.KeepDays, forever),

		"recording.tracks_keep_days": cmp.Or(c.Recording.TracksKeepDays, forever),
		"identity.audit_keep_days":   cmp.Or(c.Identity.AuditKeepDays, forever),
		"sip.cdr_keep_days":          cmp.Or(c.SIP.KeepDays, forever),
	}
}

// PreviewSettings implements adminops.Settings. It skips invalid periods, which ChangeSettings refuses.
func (m *Manager) PreviewSettings(ctx context.Context, change adminops.SettingsChange) (adminops.SettingsPreview, error) {
	preview := adminops.SettingsPreview{Deletions: []adminops.Deletion{}}
	stored, err := m.loadState(ctx)
	if err != nil {
		return preview, err
	}
	_, _ = m.cfg.Reload() // as in ChangeSettings
	base := m.cfg.Base()
	values, _ := mergeValues(base, stored.Values, change.Values)
	changed := base.WithStored(values)
	// The periods in effect count too, because this node may have ignored the stored ones.
	running, before, after := listPeriods(*m.current.Load()), listPeriods(base.WithStored(stored.Values).Config), listPeriods(changed.Config)
	ctx, cancel := context.WithTimeout(ctx, countTimeout)
	defer cancel()
	for _, key := range slices.Sorted(maps.Keys(m.counters)) {
		days := after[key]
		if days >= max(running[key], before[key]) || slices.ContainsFunc(changed.Problems, func(p config.Problem) bool { return p.Key == key }) {
			continue
		}
		count, err := m.counters[key](ctx, time.Now().AddDate(0, 0, -days))
		if err != nil {
			m.cfg.Log.Warn("cannot count the data that a setting would delete", "key", key, "err", err)
			count = -1
		}
		preview.Deletions = append(preview.Deletions, adminops.Deletion{Key: key, Days: days, Count: count})
	}
	return preview, nil
}
