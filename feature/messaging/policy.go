package messaging

import (
	"context"
	"time"

	"github.com/sotto-edge/sotto/feature/messaging/admin"
	"github.com/sotto-edge/sotto/feature/messaging/api"
	"github.com/sotto-edge/sotto/feature/messaging/contacts"
	"github.com/sotto-edge/sotto/feature/messaging/index"
	"github.com/sotto-edge/sotto/feature/messaging/phonecalls"
	"github.com/sotto-edge/sotto/feature/messaging/retention"
	"github.com/sotto-edge/sotto/feature/messaging/spaces"
	"github.com/sotto-edge/sotto/feature/messaging/whiteboards"
	"github.com/sotto-edge/sotto/internal/format/xmppaddr"
	"github.com/sotto-edge/sotto/internal/storage/store"
	"github.com/sotto-edge/sotto/internal/system/periodic"
	"github.com/sotto-edge/sotto/internal/telemetry/obs"
)

// policy applies the organizations' settings and legal holds to spaces. Other features add
// their settings to admin, and their cleanup to preserver.Removers and eraser.Hooks, before the
// node serves.
type policy struct {
	admin     *admin.API
	preserver *retention.Preserver
	periods   retention.Periods
	eraser    retention.Eraser
	contacts  contacts.Checker
	groups    *contacts.Groups
	learner   contacts.Learner
}

// newPolicy adds its hooks to the configuration of the spaces.
func newPolicy(m *Messaging, service *spaces.Config) *policy {
	p := &policy{preserver: &retention.Preserver{Removers: []retention.Remover{index.Forget}}, admin: admin.New(admin.Config{
		Database: service.Database, Organization: m.cfg.Settings.Identity.Domain, IsOrganization: m.accounts.directory.IsHosted,
		CheckAccounts: m.accounts.checkKnown, Log: m.cfg.Log,
	})}
	service.Observers = append(service.Observers, p.preserver.Observe)
	p.groups = &contacts.Groups{Database: service.Database}
	p.eraser.Hooks = append(p.eraser.Hooks, p.groups.Forget, spaces.ForgetFavorites, spaces.ForgetChangeTimes, retention.ForgetModerator)
	p.periods.Database = service.Database
	peers := listPeers(m.cfg.Settings)
	p.contacts.IsForeign = func(domain string) bool { return peers[domain] != "" || domain == xmppaddr.Organization }
	service.CheckMember, service.CheckWrite = p.contacts.CheckMember, p.contacts.CheckWrite
	service.NewMemberCheck = p.contacts.NewMemberCheck
	p.learner = contacts.Learner{Database: service.Database, LookUp: m.cfg.Accounts.Statuses().LookUpGroups}
	service.Database = p.learner.WrapDatabase()
	section := contacts.Settings
	section.AfterChange = p.renewGroups
	admin.RegisterSettings(p.admin, section)
	return p
}

// renewGroups makes a new rule start with the present groups. The job contact_groups renews the rest.
func (p *policy) renewGroups(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	_ = p.learner.RenewAll(ctx) // the job reports a failure
}

func (m *Messaging) readRetentionDays(ctx context.Context, domain string) (days int, err error) {
	err = m.cfg.Database.View(ctx, func(tx *store.Tx) error {
		period, err := retention.Settings.Read(tx, domain)
		days = period.Days
		return err
	})
	return days, err
}

// start registers the operations and starts the expiry of messages.
func (p *policy) start(m *Messaging, service *spaces.Service, server *api.Server) {
	database := m.cfg.Database
	sweeper := retention.NewSweeper(retention.SweeperConfig{
		Database: database, Spaces: service.Spaces, Preserver: p.preserver, Clock: m.cfg.Store.NewRetentionClock(time.Now(), m.cfg.Log), Log: m.cfg.Log,
		ExpireOthers: func(tx *store.Tx, now time.Time) error {
			if err := phonecalls.Expire(tx, now); err != nil {
				return err
			}
			return whiteboards.Expire(tx, now)
		},
	})
	p.eraser.Database, p.eraser.Spaces = database, service.Spaces
	admin.RegisterRetention(p.admin, sweeper, &p.eraser)
	p.periods.Spaces = service.Spaces
	registerSpaceRetention(server, p.periods, m.cfg.Activity)
	registerHolds(server, m.accounts, m.cfg.Activity)
	obs.Expose(m.cfg.Metrics, "sotto_messaging_retention", func() (retention.Stats, error) { return sweeper.Stats(), nil })
	job := sweeper.NewJob()
	m.cfg.Metrics.ExposeJob(job)
	m.AddTask("message retention", job.Run)
	groups := &periodic.Job{Name: "contact_groups", Interval: contacts.RefreshInterval, FirstDelay: 10 * time.Second, Do: p.learner.Refresh, OnError: func(err error) {
		m.cfg.Log.Warn("looking up groups for the contact rules failed", "err", err)
	}}
	m.cfg.Metrics.ExposeJob(groups)
	m.AddTask("contact groups", groups.Run)
}
