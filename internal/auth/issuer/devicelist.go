package issuer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"net/url"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/sotto-edge/sotto/internal/auth/id"
	"github.com/sotto-edge/sotto/internal/auth/token"
	"github.com/sotto-edge/sotto/internal/system/run"
)

// DevicesPath is where the issuer lists the signed-in devices.
const DevicesPath = StatusPath + "/devices"

const (
	devicesKind = "sd1"
	devicesCopy = "devices"

	deviceSyncInterval = 15 * time.Second
	// fullSyncInterval bounds the delay of changes that the issuer does not announce, such as those of groups.
	fullSyncInterval = time.Hour
	// maxSyncGap is less than the time for which the issuer remembers which accounts have changed.
	maxSyncGap = 3 * time.Minute
	// syncOverlap covers open transactions, and the clocks of the issuer's instances.
	syncOverlap = time.Minute
	// An unchanged list is stored again to renew its age. A changed one waits in proportion to its size.
	restampInterval     = 5 * time.Minute
	storeDelayPerDevice = 3 * time.Millisecond
)

// ListedDevice is a signed-in device of a person, with the claims that meetings and calls need.
type ListedDevice struct {
	ID               string `json:"id"`
	Thumbprint       string `json:"thumbprint"`
	Ends             int64  `json:"ends"` // of its session, in Unix seconds
	Account          string `json:"account"`
	Organization     string `json:"organization"`
	Name             string `json:"name"`
	Moderator        bool   `json:"moderator,omitempty"`
	DisabledFeatures string `json:"disabledFeatures,omitempty"`
}

func (d ListedDevice) toClaims() token.Claims {
	claims := token.Claims{
		Audience: token.Cloud, Subject: d.Account, Domain: d.Organization, Name: d.Name, Device: d.ID, Proof: d.Thumbprint,
		DisabledFeatures: d.DisabledFeatures, GroupsOmitted: true,
	}
	if d.Moderator {
		claims.Role = Moderator
	}
	return claims
}

// DevicePage is a part of the list of signed-in devices.
type DevicePage struct {
	Nonce   string         `json:"nonce"` // of the request
	At      time.Time      `json:"at"`
	Next    string         `json:"next,omitempty"` // empty on the last page
	Devices []ListedDevice `json:"devices,omitempty"`
}

// Sign returns the document.
func (p DevicePage) Sign(s *token.Signer) (string, error) { return sign(s, devicesKind, p) }

// Copies stores the list. *localcopy.Dir implements it.
type Copies interface {
	Write(name string, at time.Time, value any) error
	Read(name string, value any) (time.Time, error)
	CheckAge(name string, at time.Time) error
	FindProblems() error
}

// DeviceList is a verifier's copy of the list of signed-in devices, by which a cut-off site admits
// users (docs/operate/sites.md). It is empty until Load.
type DeviceList struct {
	follower   *Follower
	isOutdated atomic.Bool // a policy has changed

	// Of the goroutine that calls Sync.
	synced, fullySynced, stored time.Time
	hasChanged                  bool

	mu      sync.RWMutex
	copies  Copies
	at      time.Time // when the list was current, by the issuer's clock
	devices map[string]ListedDevice
}

// ListedDevices returns the follower's device list.
func (f *Follower) ListedDevices() *DeviceList { return &f.devices }

// Load reads the stored list. Call it before Run.
func (l *DeviceList) Load(copies Copies) {
	var devices map[string]ListedDevice
	at, err := copies.Read(devicesCopy, &devices)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		l.follower.cfg.Log.Warn("the stored device list admits nobody", "err", err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.copies = copies; err == nil {
		l.at, l.devices = at, devices
	}
}

// Run keeps the list current until the context ends.
func (l *DeviceList) Run(ctx context.Context) error {
	for isFailing := false; ; {
		delay := time.Second
		if l.follower.Ready() == nil && !l.follower.IsCutOff() {
			err := l.Sync(ctx)
			if err != nil && !isFailing && !errors.Is(err, context.Canceled) {
				l.follower.cfg.Log.Warn("updating the device list failed", "err", err)
			}
			delay, isFailing = deviceSyncInterval, err != nil
		}
		if !run.Sleep(ctx, delay) {
			return nil
		}
	}
}

// Sync downloads the list, or its changes, and stores it.
func (l *DeviceList) Sync(ctx context.Context) error {
	now := l.follower.cfg.Now()
	if l.isOutdated.Swap(false) || now.Sub(l.synced) > maxSyncGap {
		l.fullySynced = time.Time{}
	}
	var since int64
	if now.Sub(l.fullySynced) < fullSyncInterval {
		since = l.at.Add(-syncOverlap).Unix()
	}
	devices, at, err := l.fetchDevices(ctx, since)
	if err != nil {
		return err
	}
	if l.synced = l.follower.cfg.Now(); since == 0 {
		l.fullySynced = now
		l.signOutMissing(devices, at)
	} else {
		changes := devices
		devices = maps.Clone(l.devices)
		maps.Copy(devices, changes)
	}
	maps.DeleteFunc(devices, func(device string, _ ListedDevice) bool { return l.follower.Statuses().Device(device) != DeviceActive })
	l.hasChanged = l.hasChanged || !maps.Equal(devices, l.devices)
	l.mu.Lock()
	l.at, l.devices = at, devices
	l.mu.Unlock()

	if age := now.Sub(l.stored); age < restampInterval && (!l.hasChanged || age < time.Duration(len(devices))*storeDelayPerDevice) {
		return nil
	}
	if err := l.copies.Write(devicesCopy, at, devices); err != nil {
		return err
	}
	l.stored, l.hasChanged = now, false
	return nil
}

func (l *DeviceList) fetchDevices(ctx context.Context, since int64) (devices map[string]ListedDevice, at time.Time, err error) {
	devices = map[string]ListedDevice{}
	for after := ""; ; {
		nonce := id.Secret()
		document, err := l.follower.get(ctx, DevicesPath+"?"+url.Values{"since": {strconv.FormatInt(since, 10)}, "after": {after}, "nonce": {nonce}}.Encode())
		if err != nil {
			return nil, at, err
		}
		page, err := read[DevicePage](l.follower.verifier.Load(), devicesKind, document)
		if err != nil {
			return nil, at, err
		} else if page.Nonce != nonce {
			return nil, at, errReplayed
		}
		if after == "" {
			at = page.At
		}
		for _, d := range page.Devices {
			devices[d.ID] = d
		}
		if after = page.Next; after == "" {
			return devices, at, nil
		}
	}
}

// signOutMissing ends the devices that have left the list during a cut so long that the status list
// may have forgotten them.
func (l *DeviceList) signOutMissing(current map[string]ListedDevice, at time.Time) {
	if at.Sub(l.at) < EndedDeviceRetention {
		return
	}
	f := l.follower
	f.mu.Lock()
	for device := range l.devices {
		if _, listed := current[device]; !listed {
			f.out[device] = at.Add(EndedDeviceRetention)
		}
	}
	f.mu.Unlock()
	f.Statuses().changed.Ring()
}

// IsUsable reports whether there is a list that has not expired.
func (l *DeviceList) IsUsable() bool {
	_, _, err := l.readUsable()
	return err == nil
}

// readUsable returns a map that never changes.
func (l *DeviceList) readUsable() (map[string]ListedDevice, time.Time, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	if l.devices == nil {
		return nil, l.at, errors.New("the node has no device list")
	}
	if err := cmp.Or(l.copies.CheckAge(devicesCopy, l.at), l.copies.FindProblems()); err != nil { // the revocations are a copy too
		return nil, l.at, err
	}
	return l.devices, l.at, nil
}

func (l *DeviceList) isSignedIn(d ListedDevice, now time.Time) bool {
	statuses := l.follower.Statuses()
	return now.Unix() < d.Ends && statuses.Device(d.ID) == DeviceActive && statuses.Account(d.Account).IsActive()
}

// Verify is Follower.Verify for meetings and calls. At a cut-off site it also accepts the expired cloud
// token of a listed device. The claims are then those of the list, and Lineage.IssuedAt is its time.
// The device key alone would not do, because a locked application can use that.
func (l *DeviceList) Verify(text string, audience token.Audience, now time.Time) (token.Claims, error) {
	expired, err := l.follower.Verify(text, audience, now)
	if !errors.Is(err, token.ErrExpired) || audience != token.Cloud || !l.follower.IsCutOff() {
		return expired, err
	}
	devices, at, err := l.readUsable()
	if err != nil {
		return expired, fmt.Errorf("%w: %w", ErrCutOff, err)
	}
	d, listed := devices[expired.Device]
	if !listed || !l.isSignedIn(d, now) {
		return expired, fmt.Errorf("%w: the device is not on the list", ErrCutOff)
	}
	claims := d.toClaims()
	claims.ID, claims.Expires, claims.Lineage.IssuedAt = expired.ID, expired.Expires, at.UnixMilli()
	return claims, nil
}

// FindListedAccount returns the claims of any listed device of an account.
func (f *Follower) FindListedAccount(account string) (token.Claims, bool) {
	devices, _, _ := f.devices.readUsable()
	for _, d := range devices {
		if d.Account == account && f.devices.isSignedIn(d, f.cfg.Now()) {
			return d.toClaims(), true
		}
	}
	return token.Claims{}, false
}
