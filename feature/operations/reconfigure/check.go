package reconfigure

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/sotto-edge/sotto/control/backup/place"
	"github.com/sotto-edge/sotto/control/config"
	"github.com/sotto-edge/sotto/control/settings"
	"github.com/sotto-edge/sotto/feature/cluster/member"
	"github.com/sotto-edge/sotto/internal/format/textfile"
)

const bucketTimeout = 8 * time.Second

// verdict is one node's check of proposed values.
type verdict struct {
	Node      string           `json:"node"`
	Problems  []config.Problem `json:"problems"`
	Obstacles []string         `json:"obstacles"` // the reasons for a restart
}

func (m *Manager) checkValues(values settings.Values) verdict {
	if _, err := m.cfg.Reload(); err != nil {
		return verdict{Node: m.cfg.Node, Problems: describeFailure(err)}
	}
	state, problems := m.suspendUnusable(settings.State{Values: values})
	report, _ := state.Apply(m.cfg.Base())
	return verdict{m.cfg.Node, problems, m.listObstacles(report)}
}

// suspendUnusable returns the problems of a state on this machine. A section that this node runs
// without stays suspended while it has one, so that the other sections can change.
func (m *Manager) suspendUnusable(state settings.State) (settings.State, []config.Problem) {
	report, invalid := state.Apply(m.cfg.Base())
	unusable := m.cfg.Check(report.Config)
	state.Suspended = map[string]string{}
	for _, p := range unusable {
		if section := settings.GetSection(p.Key); m.suspended[section] != "" {
			state.Suspended[section] = formatProblem(p)
		}
	}
	return state, append(invalid, unusable...)
}

// checkNodes checks values on every reachable node. A stored section that has become unusable does
// not keep the keys of another from changing.
func (m *Manager) checkNodes(ctx context.Context, values settings.Values, changedKeys []string) (problems []config.Problem, obstacles []string) {
	unchanged := map[string]bool{}
	for key := range values {
		unchanged[settings.GetSection(key)] = len(changedKeys) > 0
	}
	for _, key := range changedKeys {
		delete(unchanged, settings.GetSection(key))
	}
	collect := func(v verdict, suffix string) {
		obstacles = append(obstacles, v.Obstacles...)
		for _, p := range v.Problems {
			if !unchanged[settings.GetSection(p.Key)] {
				problems = append(problems, config.Problem{Key: p.Key, What: p.What + suffix})
			}
		}
	}
	collect(m.checkValues(values), "")
	if len(problems) == 0 {
		collect(verdict{Problems: checkBuckets(ctx, m.cfg.Running, m.cfg.Base().WithStored(values).Config)}, "")
	}
	if len(problems) == 0 && m.routing != nil {
		others, _ := member.Gather(ctx, m.routing, m.peerCheck, values) // a node that is down reports its problems later
		for _, v := range others {
			collect(v, " (on node "+v.Node+")")
		}
	}
	slices.Sort(obstacles)
	return problems, slices.Compact(obstacles)
}

// describeBucketError never repeats the error, which may quote the response of any internal server.
func describeBucketError(err error) string {
	response, _ := errors.AsType[minio.ErrorResponse](err)
	switch response.Code {
	case "NoSuchBucket":
		return "the bucket does not exist"
	case "InvalidAccessKeyId", "SignatureDoesNotMatch", "AccessDenied":
		return "the server refuses the access key (" + response.Code + ")"
	case "AuthorizationHeaderMalformed", "PermanentRedirect":
		return "the bucket is in another region"
	}
	return "check the URL, the region and the access key"
}

// checkBuckets lists each bucket that is new or has new credentials.
func checkBuckets(ctx context.Context, running, next config.Config) (problems []config.Problem) {
	ctx, cancel := context.WithTimeout(ctx, bucketTimeout)
	defer cancel()
	check := func(key, url, credentials string) {
		base, query, _ := strings.Cut(url, "?")
		bucket, err := place.NewBucket(strings.TrimRight(base, "/")+"/access-check?"+query, strings.TrimSpace(credentials), nil)
		if err == nil {
			_, err = bucket.List(ctx)
		}
		if err != nil {
			problems = append(problems, config.Problem{Key: key, What: "cannot list " + url + "; " + describeBucketError(err)})
		}
	}
	if r := next.Recording; r.Bucket != "" && (r.Bucket != running.Recording.Bucket || r.BucketCredentials != running.Recording.BucketCredentials) {
		check("recording.bucket", r.Bucket, r.BucketCredentials)
	}
	credentials := next.Backup.BucketCredentials
	hasNewKey := credentials != running.Backup.BucketCredentials
	if file := next.Backup.CredentialsFile; file != "" {
		credentials, _ = textfile.ReadToken(file) // the check fails without them
	}
	for _, to := range next.Backup.To {
		if strings.Contains(to, "://") && (hasNewKey || !slices.Contains(running.Backup.To, to)) {
			check("backup.to", to, credentials)
		}
	}
	return problems
}
