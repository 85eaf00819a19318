package appliance

import (
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/egressguard"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/feature/operations/history"
	"github.com/sotto-edge/sotto/feature/operations/insight"
	"github.com/sotto-edge/sotto/internal/storage/datadir"
)

// addInsight adds the meeting history, the recent logs and the storage use to the admin API.
func (a *Appliance) addInsight(api *API) (err error) {
	c, node := a.State, string(member.GetNodeName(a.Cluster, a.Settings.Cluster))
	cfg := history.Config{
		Settings: func() config.History { return a.settings.Current().History }, Node: node, Organization: a.Settings.Identity.Domain,
		Meetings: a.Meetings.Admin, RoomIDs: c.RoomIDs, Store: c.Store, Database: c.Database, Activity: c.Events.Activity, Log: a.Log, Metrics: a.Metrics,
	}
	if cfg.Egress, err = egressguard.New(a.Settings); err != nil {
		return err
	}
	if a.Identity != nil {
		cfg.Accounts = a.Identity.Follower.Statuses()
	}
	meetings := history.Open(cfg)
	a.Add(meetings.Parts)
	a.Dependencies.AddSource(meetings.ListDependencies)
	a.AddRetentionCounter("history.keep_days", meetings.CountBefore)
	if api.Backups != nil {
		a.AddRetentionCounter("backup.keep_days", newSetCounter(api.Backups, a.Settings.Backup.To))
	}
	c.Events.History, api.Sources.History = meetings, meetings
	storage := insight.New(insight.Config{
		Node: node, DataDir: a.DataDir, RecordingDir: datadir.Recordings(a.DataDir, a.Settings.Recording.Directory), Logs: a.Options.recentLogs,
		Services: a.Services, Database: c.Database, Recordings: api.RecordingLibrary, SumVideos: api.SumVideos, Routing: a.Routing,
		Settings: a.settings.Current, Limited: api.LimitedStores, Log: a.Log, Metrics: a.Metrics,
	})
	a.Add(storage.Parts)
	api.Sources.Insight = storage
	return nil
}
