package identity_test

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	client "github.com/sotto-edge/sotto/client/identity"
	"github.com/sotto-edge/sotto/control/identity/wire"
	"github.com/sotto-edge/sotto/feature/identity/switches"
	"github.com/sotto-edge/sotto/feature/identity/tokens"
	"github.com/sotto-edge/sotto/internal/auth/issuer"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/storage/localcopy"
	"github.com/sotto-edge/sotto/signaling/auth"
	"github.com/sotto-edge/sotto/test/lab/must"
)

// site is a node that keeps the device list.
type site struct {
	*issuer.Follower
	r      *rig
	copies *localcopy.Dir
}

const longAutonomy = 100_000 * time.Hour

// eachInPast sets the service's clock back, so that its tokens have expired by the real one.
func eachInPast(t *testing.T, test func(r *rig)) {
	each(t, func(r *rig) {
		r.clock.advance(time.Since(r.clock.Now()) - 100*time.Hour)
		r.open()
		test(r)
	})
}

func (r *rig) startSite(dir string, autonomy time.Duration) site {
	copies, err := localcopy.Open(dir, [32]byte{1}, autonomy)
	must.Succeed(r, err)
	f := issuer.Follow(issuer.Config{
		URL: "http://identity", Client: &http.Client{Transport: way{tokens.AdmitAppliance(r.Open())}}, Now: r.clock.Now, Keep: filepath.Join(dir, "issuer"),
	})
	f.ListedDevices().Load(copies)
	f.NoteCutOff()
	return site{f, r, copies}
}

// connectBriefly gives the site its link for one update.
func (s site) connectBriefly() {
	s.r.Helper()
	s.r.clock.advance(time.Second)
	must.Succeed(s.r, s.Reach(s.r.Context()))
	must.Succeed(s.r, s.ListedDevices().Sync(s.r.Context()))
	s.NoteCutOff()
}

func (s site) expectVerdict(session wire.Session, want error) token.Claims {
	s.r.Helper()
	claims, err := s.ListedDevices().Verify(session.CloudToken, token.Cloud, time.Now())
	if !errors.Is(err, want) {
		s.r.Fatalf("%s: %v, want %v", session.User.Name, err, want)
	}
	return claims
}

func TestDeviceListAdmitsAtCutOffSite(t *testing.T) {
	eachInPast(t, func(r *rig) {
		alice, dir := r.first(), r.TempDir()
		_, bob := r.join(alice, "bob", "admin")
		for i := range 200 { // they fill the first page
			r.execute(fmt.Sprintf(`INSERT INTO id_device (id, account, proof, name, created, seen, ends, generation, rotated, closed)
				SELECT 'd_0000000%d', account, 'key%[1]d', name, created, seen, ends, generation, rotated, closed FROM id_device WHERE id = '%s'`, i, bob.Device.ID))
		}
		r.clock.advance(2 * time.Minute)
		s := r.startSite(dir, longAutonomy)
		s.connectBriefly()
		if claims := s.expectVerdict(bob, nil); claims.Role != issuer.Moderator || claims.Name != bob.User.Name {
			r.Errorf("claims of an administrator: %+v", claims)
		}
		if _, err := s.ListedDevices().Verify(bob.KMSToken, token.KMS, time.Now()); err == nil {
			r.Error("an expired KMS token was accepted")
		}
		if _, err := s.ListedDevices().Verify(bob.CloudToken, token.Cloud, time.Now().AddDate(2, 0, 0)); err == nil {
			r.Error("a device was accepted after the end of its session")
		}

		_, carol := r.join(alice, "carol")
		s.expectVerdict(carol, issuer.ErrCutOff)
		r.do(alice, http.MethodPut, "/v1/users/"+bob.User.ID, wire.UserChange{Roles: &[]string{"member"}}, nil)
		s.connectBriefly()
		s = r.startSite(dir, longAutonomy)
		s.expectVerdict(carol, nil)
		if role := s.expectVerdict(bob, nil).Role; role != "" {
			r.Errorf("the list kept the role %q", role)
		}

		r.setState(alice, carol.User.ID, "disabled")
		must.Succeed(r, s.Reach(r.Context()))
		s.expectVerdict(bob, token.ErrExpired) // a connected site
		r.startSite(dir, longAutonomy).expectVerdict(carol, issuer.ErrCutOff)

		incomplete := r.startSite(dir, longAutonomy)
		incomplete.expectVerdict(bob, nil)
		incomplete.copies.ReportMissing("revoked-grants")
		incomplete.expectVerdict(bob, issuer.ErrCutOff)

		expired := r.startSite(dir, time.Hour)
		must.Succeed(r, os.Truncate(filepath.Join(dir, "local-copy", "devices"), 100))
		for want, s := range map[error]site{localcopy.ErrExpired: expired, localcopy.ErrDamaged: r.startSite(dir, longAutonomy)} {
			if s.expectVerdict(bob, issuer.ErrCutOff); !errors.Is(s.copies.FindProblems(), want) {
				r.Errorf("reported %v, want %v", s.copies.FindProblems(), want)
			}
		}
	})
}

func TestDeviceListKeepsSessionsThatAwaitTheirProvider(t *testing.T) {
	eachInPast(t, func(r *rig) {
		device, bob := r.join(r.first(), "bob")
		r.execute(fmt.Sprint(`UPDATE id_device SET provider_seen = created - `, (72 * time.Hour).Microseconds()))
		_, err := device.Resume(r.Context(), bob)
		r.refused(err, 401, wire.CodeSSORenewal)
		s := r.startSite(r.TempDir(), longAutonomy)
		s.connectBriefly()
		s.expectVerdict(bob, nil)

		r.execute(`UPDATE id_device SET provider_seen = 1`)
		s = r.startSite(r.TempDir(), longAutonomy)
		s.connectBriefly()
		s.expectVerdict(bob, issuer.ErrCutOff)
	})
}

func TestDeviceListFollowsPolicies(t *testing.T) {
	eachInPast(t, func(r *rig) {
		alice := r.first()
		device, bob := r.join(alice, "bob")
		program, botID := r.addBot(alice)
		bot, err := program.SignInWithKey(r.Context(), botID)
		must.Succeed(r, err)
		r.do(alice, http.MethodPut, "/v1/features", wire.FeatureChange{Switches: map[string]bool{"files": false, "captions": false}}, nil)
		r.do(alice, http.MethodPut, "/v1/users/"+bob.User.ID+"/features", wire.FeatureChange{Switches: map[string]bool{"captions": true, "telephone": false}}, nil)
		r.do(alice, http.MethodPut, "/v1/feature-limits/recording", switches.FeatureLimit{Users: 1}, nil)
		s := r.startSite(r.TempDir(), longAutonomy)
		s.connectBriefly()
		s.expectVerdict(bot, issuer.ErrCutOff)
		current, err := device.Resume(r.Context(), bob)
		must.Succeed(r, err)
		if got, want := s.expectVerdict(bob, nil).DisabledFeatures, strings.Join(current.DisabledFeatures, " "); got != want {
			r.Errorf("disabled features %q, but a new token has %q", got, want)
		}
		for feature, want := range map[string]bool{"captions": true, "telephone": false} {
			if got, err := s.AllowsFeature(r.Context(), domain, bob.User.ID, feature); got != want || err != nil {
				r.Errorf("%s: %t, %v", feature, got, err)
			}
		}

		r.execute(`INSERT INTO id_device_policy (organisation, lock_seconds, unmanaged) VALUES ('` + domain + `', 0, 'block')`)
		r.clock.advance(issuer.EndedDeviceRetention)
		s.connectBriefly()
		if s.expectVerdict(bob, issuer.ErrCutOff); !s.SignedOut(bob.Device.ID) {
			r.Error("a device that left the list during a long cut keeps its meetings")
		}
		r.execute(`DELETE FROM id_device_policy`)
		r.requireFactor("everyone")
		s = r.startSite(r.TempDir(), longAutonomy)
		s.connectBriefly()
		s.expectVerdict(bob, issuer.ErrCutOff)

		response := httptest.NewRecorder()
		if r.Open().ServeHTTP(response, httptest.NewRequest(http.MethodGet, issuer.DevicesPath, nil)); response.Code != http.StatusForbidden {
			r.Errorf("a caller other than the appliance got %d", response.Code)
		}
	})
}

func TestListedDeviceGetsOnlyMeetings(t *testing.T) {
	eachInPast(t, func(r *rig) {
		device, bob := r.join(r.first(), "bob", "admin")
		s := r.startSite(r.TempDir(), longAutonomy)
		s.connectBriefly()
		accounts := auth.New(domain, "", s.Follower, slog.New(slog.DiscardHandler))
		appliance := way{accounts.Middleware(http.HandlerFunc(func(_ http.ResponseWriter, request *http.Request) {
			if got := auth.GetCaller(request.Context()).GetAccountID(); got != bob.User.ID {
				r.Errorf("admitted as %q", got)
			}
		}))}
		unavailable := way{http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) })}
		for _, c := range []struct {
			cfg             client.Config
			path            string
			expiresIn, want int
		}{
			{client.Config{Key: device.key}, "meetings", 0, http.StatusOK},
			{client.Config{Key: device.key}, "meetings/room/token", 0, http.StatusOK},
			{client.Config{Key: device.key}, "meetings/room/reset-links", 0, http.StatusServiceUnavailable},
			{client.Config{Key: device.key}, "recordings", 300, http.StatusServiceUnavailable},
			{client.Config{Key: newKey(r)}, "meetings", 300, http.StatusUnauthorized},
		} {
			c.cfg.Domain, c.cfg.HTTP, bob.ExpiresIn = domain, unavailable, c.expiresIn
			user, err := client.New(c.cfg)
			must.Succeed(r, err)
			user.Use(bob)
			response, err := (&http.Client{Transport: user.Appliance(appliance)}).Post("https://meet.example.org/api/v1/"+c.path, "", nil)
			must.Succeed(r, err)
			if must.Succeed(r, response.Body.Close()); response.StatusCode != c.want {
				r.Errorf("%s: %d, want %d", c.path, response.StatusCode, c.want)
			}
		}
	})
}
